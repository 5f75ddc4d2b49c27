package peering

// lastWithoutWebSocket is the last release that accepts links only at its listener for links.
const lastWithoutWebSocket = "0.4.0"
