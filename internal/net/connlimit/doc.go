// Package connlimit limits unauthenticated connections: their number, in total and per source, how
// long they may stay, and how much they may send. It also rate-limits HTTP/2 frames after
// authentication, and finds out whom a connection is from (the PROXY protocol) and which listener
// it is for (ALPN). It does not authenticate; the caller does, and then calls Conn.LetIn.
package connlimit
