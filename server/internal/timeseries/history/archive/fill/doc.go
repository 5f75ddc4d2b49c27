// Package fill works out how late readings fit among the stored points of a series, and which gaps
// they close. It does not read or write them: package archive does.
package fill
