// Package message defines notifications and words them: the default title, text and HTML, and users'
// templates. It does not decide what is sent, and sends nothing.
package message
