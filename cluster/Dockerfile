# One Seriatim node. `npm run image` puts the production files into .image/ and builds this; nothing is fetched in the build.
# Debian, not Alpine: the prebuilt binary of classic-level needs glibc on arm64.
ARG NODE_IMAGE=node:24-bookworm-slim
FROM ${NODE_IMAGE}

# The second directory is for a volume with the secret that the nodes share: a new volume takes its owner from here.
RUN install -d -o 10001 -g 10001 -m 0750 /var/lib/seriatim /var/lib/seriatim-secret
COPY .image/broker /opt/seriatim/broker
COPY .image/cli /opt/seriatim/cli
RUN ln -s /opt/seriatim/cli/bin/seriatim.js /usr/local/bin/seriatim \
 && ln -s /opt/seriatim/broker/bundles/broker/bin/seriatim-node.js /usr/local/bin/seriatim-node

ENV NODE_ENV=production
USER 10001:10001
WORKDIR /var/lib/seriatim
VOLUME /var/lib/seriatim
# gRPC for clients, frames between nodes, health and metrics.
EXPOSE 7101 7201 7301
STOPSIGNAL SIGTERM
CMD ["seriatim-node"]
