"""Reaches the nodes: credentials, connections, retries and fail-over."""
