# The static configuration of traefik. docs/operating/proxies.md explains the settings.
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
