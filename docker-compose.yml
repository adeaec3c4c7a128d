# Three nodes on one machine, good for docker-compose 1.29 and docker compose 2. `npm run image` builds the image first.
# Clients on the host use 127.0.0.1:7101, :7102 and :7103. Clients in this network use seriatim-1:7101,
# seriatim-2:7101 and seriatim-3:7101, as the service `example` does.

x-node: &node
  image: seriatim:dev
  # Also after a reboot, which `on-failure` does not cover. A node that you removed from the cluster
  # comes back and waits to be added, so stop its container.
  restart: unless-stopped
  stop_grace_period: 15s
  healthcheck:
    test:
      - CMD
      - node
      - -e
      - "fetch('http://127.0.0.1:7301/readyz').then((r) => process.exit(r.ok ? 0 : 1), () => process.exit(1))"
    interval: 2s
    timeout: 3s
    retries: 15
    start_period: 5s

x-environment: &environment
  SERIATIM_DATA_DIRECTORY: /var/lib/seriatim
  SERIATIM_LISTEN_CLIENT: 0.0.0.0:7101
  SERIATIM_LISTEN_PEER: 0.0.0.0:7201
  SERIATIM_LISTEN_HTTP: 0.0.0.0:7301
  # No TLS and no tokens: the ports are published only on 127.0.0.1. For a secured cluster, see
  # cluster/docker-compose.secure.yml.
  SERIATIM_INSECURE: "true"
  # The node that starts first makes the secret; the others find it on the volume that they share.
  SERIATIM_CLUSTER_SECRET_FILE: /var/lib/seriatim-secret/cluster-secret
  SERIATIM_PEERS: 1=seriatim-1:7201,2=seriatim-2:7201,3=seriatim-3:7201

services:
  seriatim-1:
    <<: *node
    hostname: seriatim-1
    environment:
      <<: *environment
      SERIATIM_NODE_ID: "1"
      SERIATIM_ADVERTISE_CLIENT: 127.0.0.1:7101
      SERIATIM_ADVERTISE_PEER: seriatim-1:7201
    ports:
      - "127.0.0.1:7101:7101"
      - "127.0.0.1:7301:7301"
    volumes:
      - data-1:/var/lib/seriatim
      - secret:/var/lib/seriatim-secret

  seriatim-2:
    <<: *node
    hostname: seriatim-2
    environment:
      <<: *environment
      SERIATIM_NODE_ID: "2"
      SERIATIM_ADVERTISE_CLIENT: 127.0.0.1:7102
      SERIATIM_ADVERTISE_PEER: seriatim-2:7201
    ports:
      - "127.0.0.1:7102:7101"
      - "127.0.0.1:7302:7301"
    volumes:
      - data-2:/var/lib/seriatim
      - secret:/var/lib/seriatim-secret

  seriatim-3:
    <<: *node
    hostname: seriatim-3
    environment:
      <<: *environment
      SERIATIM_NODE_ID: "3"
      SERIATIM_ADVERTISE_CLIENT: 127.0.0.1:7103
      SERIATIM_ADVERTISE_PEER: seriatim-3:7201
    ports:
      - "127.0.0.1:7103:7101"
      - "127.0.0.1:7303:7301"
    volumes:
      - data-3:/var/lib/seriatim
      - secret:/var/lib/seriatim-secret

  # An application beside the cluster: `docker-compose run --rm example`. Any image with Node will do.
  example:
    image: seriatim:dev
    profiles: [example]
    depends_on:
      seriatim-1: { condition: service_healthy }
      seriatim-2: { condition: service_healthy }
      seriatim-3: { condition: service_healthy }
    environment:
      SERIATIM_ENDPOINTS: seriatim-1:7101,seriatim-2:7101,seriatim-3:7101
    volumes:
      - .:/app:ro
    command: [node, /app/examples/workers.mjs]

  # The SQS endpoint: `COMPOSE_PROFILES=sqs docker-compose up -d`. It draws an access key, so that
  # no web page can use it: `docker-compose exec sqs cat keys.json`.
  # See docs/reference/sqs-endpoint.md.
  sqs:
    <<: *node
    profiles: [sqs]
    depends_on:
      seriatim-1: { condition: service_healthy }
      seriatim-2: { condition: service_healthy }
      seriatim-3: { condition: service_healthy }
    environment:
      SERIATIM_ENDPOINTS: seriatim-1:7101,seriatim-2:7101,seriatim-3:7101
    command:
      - sh
      - -ec
      - |
        umask 077
        test -s keys.json || node -p 'JSON.stringify({ local: crypto.randomUUID() })' > keys.json
        exec seriatim sqs --host 0.0.0.0 --insecure --access-keys keys.json
    healthcheck:
      test:
        - CMD
        - node
        - -e
        - "fetch('http://127.0.0.1:9324/readyz').then((r) => process.exit(r.ok ? 0 : 1), () => process.exit(1))"
      interval: 5s
      timeout: 5s
      start_period: 10s
    ports:
      - "127.0.0.1:9324:9324"
    volumes:
      - sqs:/var/lib/seriatim

  # `COMPOSE_PROFILES=monitoring docker-compose up -d` starts these two as well: Prometheus with the
  # alerts, and Grafana with a dashboard. docs/operating/monitoring.md says more.
  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    profiles: [monitoring]
    ports:
      - "127.0.0.1:9090:9090"
    volumes:
      - ./cluster/prometheus:/etc/prometheus:ro
      - prometheus:/prometheus

  grafana:
    image: grafana/grafana:12.1.0
    restart: unless-stopped
    profiles: [monitoring]
    environment:
      # Everyone on this machine may look without a password.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /var/lib/grafana/dashboards/seriatim.json
    ports:
      - "127.0.0.1:3000:3000"
    volumes:
      - ./cluster/grafana/datasource.yml:/etc/grafana/provisioning/datasources/seriatim.yml:ro
      - ./cluster/grafana/dashboards.yml:/etc/grafana/provisioning/dashboards/seriatim.yml:ro
      - ./cluster/grafana/seriatim.json:/var/lib/grafana/dashboards/seriatim.json:ro

volumes:
  data-1:
  data-2:
  data-3:
  secret:
  sqs:
  prometheus:
