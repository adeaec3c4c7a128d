# Three nodes with TLS and tokens. At the top of the repository:
#
#   export COMPOSE_FILE=cluster/docker-compose.secure.yml
#   docker compose up -d    # builds the image if it is missing; --build builds it again
#
# The nodes need a few seconds. Get the authority and admin token, and run a command on the host:
#
#   docker compose exec -T seriatim-1 cat /etc/seriatim/authority.pem > authority.pem
#   export SERIATIM_TLS_AUTHORITY=$PWD/authority.pem
#   export SERIATIM_TOKEN=$(docker compose exec -T seriatim-1 cat /etc/seriatim/admin-token)
#   npx seriatim status
#
# This works with docker-compose 1.29 and docker compose 2. It uses the same ports as
# docker-compose.yml. The credentials stay until `down --volumes`. The nodes' certificates last a
# year; `docker compose run --rm -e RENEW=1 certificates` renews them.

x-logging: &logging
  driver: json-file
  options: { max-size: 10m, max-file: "3" }

x-image: &image
  image: seriatim:dev
  # Nobody publishes this image. Without this line, compose 2 tries to pull it before it builds.
  pull_policy: never
  logging: *logging

x-node: &node
  <<: *image
  # After a reboot, the nodes find their credentials on their volumes without `certificates`.
  restart: unless-stopped
  stop_grace_period: 15s
  depends_on:
    certificates:
      condition: service_completed_successfully
  # Only Node speaks TLS in the image, and it is costly to start, so this check runs rarely.
  # Docker 25 and newer check every 5 s until the node is ready for the first time.
  healthcheck:
    test:
      - CMD
      - node
      - -e
      - |
        const ca = fs.readFileSync('/etc/seriatim/authority.pem');
        https.get('https://127.0.0.1:7301/readyz', { ca }, (r) => process.exit(r.statusCode === 200 ? 0 : 1));
    interval: 10s
    timeout: 3s
    retries: 3
    start_period: 30s

x-environment: &environment
  SERIATIM_DATA_DIRECTORY: /var/lib/seriatim
  SERIATIM_LISTEN_CLIENT: 0.0.0.0:7101
  SERIATIM_LISTEN_PEER: 0.0.0.0:7201
  SERIATIM_LISTEN_HTTP: 0.0.0.0:7301
  SERIATIM_TLS_CERTIFICATE_FILE: /etc/seriatim/node.pem
  SERIATIM_TLS_KEY_FILE: /etc/seriatim/node.key
  SERIATIM_TLS_AUTHORITY_FILE: /etc/seriatim/authority.pem
  SERIATIM_ADMIN_TOKEN_FILE: /etc/seriatim/admin-token
  SERIATIM_CLUSTER_SECRET_FILE: /etc/seriatim/cluster-secret
  SERIATIM_PEERS: 1=seriatim-1:7201,2=seriatim-2:7201,3=seriatim-3:7201

x-backup: &backup
  <<: *image
  # A new folder on the host and new volumes belong to root.
  user: "0:0"

x-backup-environment: &backup-environment
  BACKUP_LOCATION: ${BACKUP_LOCATION:-/backups/compose-secure}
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
  # Only this service mounts the authority's key. Each node gets a volume with just its own files.
  certificates:
    <<: *image
    # Only one service builds the image: parallel builds of one tag can fail with "already exists".
    build:
      context: ..
      dockerfile: cluster/Dockerfile
      args: [NODE_IMAGE, BUILD_IMAGE, NPM_CONFIG_REGISTRY, SERIATIM_COMMIT]
    restart: "no"
    # New volumes belong to root.
    user: "0:0"
    network_mode: none
    working_dir: /var/lib/seriatim
    command:
      - sh
      - -ec
      - |
        # node-3.pem is written last, so an interrupted run starts again.
        if [ ! -f node-3.pem ] || [ -n "$$RENEW" ]; then
          seriatim certificates create --out . --node 1=seriatim-1 --node 2=seriatim-2 --node 3=seriatim-3
        fi
        # A running node must never read half a file.
        copy() { install -o 10001 -g 10001 -m 0400 "$$1" "$$2.new"; mv "$$2.new" "$$2"; }
        for id in 1 2 3; do
          for file in authority.pem admin-token cluster-secret; do copy $$file /nodes/$$id/$$file; done
          for file in admin-token.next cluster-secret.next; do
            if [ -f $$file ]; then copy $$file /nodes/$$id/$$file; else rm -f /nodes/$$id/$$file; fi
          done
          for kind in key pem; do copy node-$$id.$$kind /nodes/$$id/node.$$kind; done
        done
        copy authority.pem /for-backup/authority.pem
    volumes:
      - authority:/var/lib/seriatim
      - credentials-1:/nodes/1
      - credentials-2:/nodes/2
      - credentials-3:/nodes/3
      - credentials-backup:/for-backup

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
      - credentials-1:/etc/seriatim:ro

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
      - credentials-2:/etc/seriatim:ro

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
      - credentials-3:/etc/seriatim:ro

  # `docker compose run --rm backup-token` creates or replaces the token of the service `backup`.
  # That token allows only backups.
  backup-token:
    <<: *backup
    profiles: [backup-token]
    environment:
      SERIATIM_ENDPOINTS: seriatim-1:7101,seriatim-2:7101,seriatim-3:7101
      SERIATIM_TLS_AUTHORITY: /etc/seriatim/authority.pem
      SERIATIM_TOKEN_FILE: /etc/seriatim/admin-token
    command:
      - sh
      - -ec
      - |
        umask 077
        # If the old token stays, `create` fails and says why.
        seriatim token revoke compose-backup 2>/dev/null || true
        seriatim token create --name compose-backup --allow 'backup:*' > /for-backup/token.new
        mv /for-backup/token.new /for-backup/token
    volumes:
      - credentials-1:/etc/seriatim:ro
      - credentials-backup:/for-backup

  # `docker compose up -d backup`. See docs/operating/install.md#back-up-with-compose.
  backup:
    <<: *backup
    profiles: [backup]
    restart: unless-stopped
    depends_on:
      certificates: { condition: service_completed_successfully }
    environment:
      <<: *backup-environment
      BACKUP_EVERY: ${BACKUP_EVERY:-5m}
      BACKUP_KEEP: ${BACKUP_KEEP-7d}
      SERIATIM_ENDPOINTS: seriatim-1:7101,seriatim-2:7101,seriatim-3:7101
      SERIATIM_TLS_AUTHORITY: /etc/seriatim/authority.pem
      SERIATIM_TOKEN_FILE: /etc/seriatim/token
    command:
      - sh
      - -ec
      - |
        case "$$BACKUP_LOCATION" in
          s3://* | /backups/*) ;;
          *) echo 'BACKUP_LOCATION must begin with s3:// or /backups/, to outlast the container.' >&2; exit 2 ;;
        esac
        if [ ! -s "$$SERIATIM_TOKEN_FILE" ]; then
          echo 'The service has no token. Run: docker compose run --rm backup-token' >&2; exit 2
        fi
        exec seriatim backup create "$$BACKUP_LOCATION" --every "$$BACKUP_EVERY" $${BACKUP_KEEP:+"--keep=$$BACKUP_KEEP"}
    volumes:
      # A folder of the host, because `down --volumes` must not delete the backups.
      - ../backups:/backups
      - credentials-backup:/etc/seriatim:ro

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
      - ../backups:/backups:ro
      - data-1:/nodes/1
      - data-2:/nodes/2
      - data-3:/nodes/3

volumes:
  authority:
  credentials-1:
  credentials-2:
  credentials-3:
  credentials-backup:
  data-1:
  data-2:
  data-3:
