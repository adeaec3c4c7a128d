# The static configuration of traefik. See docs/operating/kubernetes.md#proxies.
# When a node ends a stream, traefik tells the client only after the client has sent something. So a
# worker in Go, Python or Java needs 5 s to notice that a node has stopped, and does not learn why.
global:
  checkNewVersion: false
  sendAnonymousUsage: false

entryPoints:
  seriatim:
    address: ":7100"
    transport:
      respondingTimeouts:
        # For traefik, a whole stream is one request. By default it ends the stream after 60 s.
        readTimeout: 0

providers:
  file:
    filename: /etc/seriatim/traefik-routes.yml
