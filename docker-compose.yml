# Three nodes on one machine, good for docker-compose 1.29 and docker compose 2. The host needs only Docker:
#
#   docker compose up -d              # builds the image if it is missing; --build builds it again
#   docker compose run --rm example
#
# Clients on the host use 127.0.0.1:7101, :7102 and :7103. Clients in this network use seriatim-1:7101,
# seriatim-2:7101 and seriatim-3:7101, as the service `example` does.

x-logging: &logging
  driver: json-file
  options: { max-size: 10m, max-file: "3" }

x-image: &image
  image: seriatim:dev
  # Nobody publishes this image. Without this line, compose 2 tries to pull it before it builds.
  pull_policy: never
  logging: *logging

# Asks /readyz at the port $1. The image has no curl, and Node takes far more CPU to start than bash.
x-ready: &ready |
  exec 3<>/dev/tcp/127.0.0.1/$$1
  printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3
  read -r -t 3 _ status _ <&3
  test "$$status" = 200

x-node: &node
  <<: *image
  # Also after a reboot, which `on-failure` does not cover. A node that you removed from the cluster
  # comes back and waits to be added, so stop its container.
  restart: unless-stopped
  stop_grace_period: 15s
  healthcheck:
    test: [CMD, bash, -ec, *ready, ready, "7301"]
    interval: 5s
    timeout: 3s
    retries: 6
    start_period: 5s

x-environment: &environment
  SERIATIM_DATA_DIRECTORY: /var/lib/seriatim
  SERIATIM_LISTEN_CLIENT: 0.0.0.0:7101
  SERIATIM_LISTEN_PEER: 0.0.0.0:7201
  SERIATIM_LISTEN_HTTP: 0.0.0.0:7301
  # No TLS and no tokens: the ports are published only on 127.0.0.1. For a secured cluster, see
  # cluster/docker-compose.secure.yml.
  SERIATIM_INSECURE: "true"
  # HTTP clients in this network may use these names. Others are refused, against DNS rebinding.
  SERIATIM_HTTP_HOST_NAMES: seriatim-1,seriatim-2,seriatim-3
  # The node that starts first makes the secret; the others find it on the volume that they share.
  SERIATIM_CLUSTER_SECRET_FILE: /var/lib/seriatim-secret/cluster-secret
  SERIATIM_PEERS: 1=seriatim-1:7201,2=seriatim-2:7201,3=seriatim-3:7201

x-backup: &backup
  <<: *image
  # A new folder on the host and new volumes belong to root.
  user: "0:0"

x-backup-environment: &backup-environment
  BACKUP_LOCATION: ${BACKUP_LOCATION:-/backups/compose}
  # For s3://BUCKET/PATH. These come from your shell.
  AWS_ACCESS_KEY_ID:
  AWS_SECRET_ACCESS_KEY:
  AWS_SESSION_TOKEN:
  AWS_REGION:
  AWS_DEFAULT_REGION:
  AWS_ENDPOINT_URL:
  AWS_ENDPOINT_URL_S3:
  AWS_MAX_ATTEMPTS:

services:
  seriatim-1:
    <<: *node
    # Only one service builds the image: parallel builds of one tag can fail with "already exists".
    # It comes first, because docker-compose 1.29 ignores `pull_policy` and goes by this order.
    build:
      context: .
      dockerfile: cluster/Dockerfile
      args: [NODE_IMAGE, BUILD_IMAGE, NPM_CONFIG_REGISTRY, SERIATIM_COMMIT]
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

  # An application beside the cluster: `docker compose run --rm example`.
  example:
    <<: *image
    profiles: [example]
    depends_on:
      seriatim-1: { condition: service_healthy }
      seriatim-2: { condition: service_healthy }
      seriatim-3: { condition: service_healthy }
    environment:
      SERIATIM_ENDPOINTS: seriatim-1:7101,seriatim-2:7101,seriatim-3:7101
    # The example is in the image. The clone is for your own programs, after `npm run setup`.
    volumes:
      - .:/app:ro
    command: [node, /opt/seriatim/app/examples/workers.mjs]

  # The SQS endpoint: `COMPOSE_PROFILES=sqs docker compose up -d`. It draws an access key, so that
  # no web page can use it: `docker compose exec sqs cat keys.json`.
  # See docs/clients/sqs.md.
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
      test: [CMD, bash, -ec, *ready, ready, "9324"]
      interval: 5s
      timeout: 5s
      start_period: 10s
    ports:
      - "127.0.0.1:9324:9324"
    volumes:
      - sqs:/var/lib/seriatim

  # `docker compose up -d backup`. See docs/operating/install.md#back-up-with-compose.
  backup:
    <<: *backup
    profiles: [backup]
    restart: unless-stopped
    environment:
      <<: *backup-environment
      BACKUP_EVERY: ${BACKUP_EVERY:-5m}
      BACKUP_KEEP: ${BACKUP_KEEP-7d}
      SERIATIM_ENDPOINTS: seriatim-1:7101,seriatim-2:7101,seriatim-3:7101
    command:
      - sh
      - -ec
      - |
        case "$$BACKUP_LOCATION" in
          s3://* | /backups/*) ;;
          *) echo 'BACKUP_LOCATION must begin with s3:// or /backups/, to outlast the container.' >&2; exit 2 ;;
        esac
        exec seriatim backup create "$$BACKUP_LOCATION" --every "$$BACKUP_EVERY" $${BACKUP_KEEP:+"--keep=$$BACKUP_KEEP"}
    volumes:
      # A folder of the host, because `down --volumes` must not delete the backups.
      - ./backups:/backups

  # `docker compose run --rm restore --at TIME` fills the empty volumes of all nodes.
  restore:
    <<: *backup
    profiles: [restore]
    environment:
      <<: [*environment, *backup-environment]
    entrypoint:
      - sh
      - -ec
      - |
        case " $$*" in
          *" --at"*) ;;
          *) echo 'Give --at TIME, so that all nodes get the same backup.' >&2; exit 2 ;;
        esac
        if [ -n "$$(find /nodes -mindepth 2 -print -quit)" ]; then
          echo 'A node has data. A restore needs empty volumes for all nodes.' >&2; exit 1
        fi
        for id in 1 2 3; do
          SERIATIM_NODE_ID=$$id SERIATIM_DATA_DIRECTORY=/nodes/$$id \
            SERIATIM_ADVERTISE_CLIENT=127.0.0.1:710$$id SERIATIM_ADVERTISE_PEER=seriatim-$$id:7201 \
            seriatim backup restore "$$BACKUP_LOCATION" "$$@"
        done
        chown -R 10001:10001 /nodes
      - restore
    volumes:
      - ./backups:/backups:ro
      - data-1:/nodes/1
      - data-2:/nodes/2
      - data-3:/nodes/3

  # `COMPOSE_PROFILES=monitoring docker compose up -d` starts these two as well: Prometheus with the
  # alerts, and Grafana with a dashboard. docs/operating/monitoring.md says more.
  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    logging: *logging
    profiles: [monitoring]
    ports:
      - "127.0.0.1:9090:9090"
    volumes:
      - ./cluster/prometheus:/etc/prometheus:ro
      - prometheus:/prometheus

  grafana:
    image: grafana/grafana:12.1.0
    restart: unless-stopped
    logging: *logging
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
