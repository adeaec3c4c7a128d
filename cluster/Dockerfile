# A Seriatim node, the command line and the examples. `docker compose up` builds this from the top
# of the repository, with or without BuildKit. `npm run image` replaces the stage `build`.
# docs/operating/install.md#build-the-container-image describes the arguments.

ARG NODE_IMAGE
ARG BUILD_IMAGE

# The defaults are in the FROM lines, because docker-compose 1.29 passes an unset argument as empty.
# Debian, not Alpine: the prebuilt binary of classic-level needs glibc on arm64.
FROM ${NODE_IMAGE:-node:26-trixie-slim} AS base

FROM ${BUILD_IMAGE:-base} AS build
WORKDIR /build
ARG NPM_CONFIG_REGISTRY
# The downloads have their own layer, so a change to the source does not repeat them.
COPY package.json pnpm-lock.yaml pnpm-workspace.yaml ./
RUN pnpm=$(node -p "require('./package.json').packageManager.split('+')[0]") \
 && npx --yes --cache=/build/.npm-cache "$pnpm" fetch \
 && rm -rf node_modules
COPY . .
ARG SERIATIM_COMMIT
# A `#!` line can't end with CRLF, and the node's user must read the files whatever the clone's umask.
RUN sed -i 's/\r$//' packages/*/bin/*.js \
 && npm run setup \
 && node scripts/image-files.mjs \
 && chmod -R a+rX .image

FROM base
# The second directory is for a volume with the secret that the nodes share: a new volume takes its owner from here.
RUN install -d -o 10001 -g 10001 -m 0750 /var/lib/seriatim /var/lib/seriatim-secret
COPY --from=build /build/.image/broker /opt/seriatim/broker
COPY --from=build /build/.image/cli /opt/seriatim/cli
COPY --from=build /build/.image/app /opt/seriatim/app
RUN ln -s /opt/seriatim/cli/bin/seriatim.js /usr/local/bin/seriatim \
 && ln -s /opt/seriatim/broker/bundles/broker/bin/seriatim-node.js /usr/local/bin/seriatim-node \
 && ln -sf /usr/local/bin/seriatim /usr/local/bin/seriatim-node /opt/seriatim/broker/node_modules/.bin/ \
 && ln -sf /usr/local/bin/seriatim /opt/seriatim/cli/node_modules/.bin/ \
 && ln -s /opt/seriatim/cli/node_modules /opt/seriatim/app/node_modules

ENV NODE_ENV=production
USER 10001:10001
WORKDIR /var/lib/seriatim
VOLUME /var/lib/seriatim
# gRPC for clients, frames between nodes, health and metrics.
EXPOSE 7101 7201 7301
STOPSIGNAL SIGTERM
CMD ["seriatim-node"]
