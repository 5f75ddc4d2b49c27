package server

// AnnounceRestart tells the node's peers that the stop which follows is planned, so that nobody is
// notified if it is back within two minutes. It blocks for at most four seconds.
func (n *Node) AnnounceRestart() { n.peers.AnnounceRestart() }
