# One address for three nodes: the dynamic configuration that traefik.yml names.
tls:
  stores:
    default:
      defaultCertificate:
        certFile: /etc/seriatim/proxy.pem
        keyFile: /etc/seriatim/proxy.key

http:
  routers:
    seriatim:
      entryPoints: [seriatim]
      # Never add the middleware `retry` or `buffering`.
      rule: PathPrefix(`/`)
      service: seriatim
      tls: {}
  services:
    seriatim:
      loadBalancer:
        serversTransport: seriatim
        # A node that has failed gets no calls for a while.
        passiveHealthCheck: { failureWindow: 10s, maxFailedAttempts: 1 }
        servers:
          - url: https://10.0.0.1:7101
          - url: https://10.0.0.2:7101
          - url: https://10.0.0.3:7101
  serversTransports:
    seriatim:
      rootCAs: [/etc/seriatim/authority.pem]
      # A name that the certificates of all nodes have.
      serverName: seriatim.example.com
      forwardingTimeouts:
        dialTimeout: 2s
        # Pings find a frozen node.
        readIdleTimeout: 2s
        pingTimeout: 3s
