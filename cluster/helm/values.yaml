# docs/operating/kubernetes.md explains how to install, scale and upgrade.
# The pods meet the restricted Pod Security Standard, and listen on IPv4.

# Build it with `npm run image`, and push it to your registry.
image: seriatim:dev
imagePullSecrets: []

# Number of pods. Pod NAME-4 is node 4. Remove a node from the cluster before you lower this.
nodes: 3
# The first pods found the cluster, and later ones join it. Never change this after the install.
# A cluster with one founder can't grow.
founders: 3

# The Secret with authority.pem, cluster-secret, admin-token, node-N.pem and node-N.key.
# Default: NAME-credentials.
credentialsSecret: ""

storage:
  size: 50Gi
  # Default: the cluster's default class.
  className: ""

# There is no CPU limit, because a throttled leader delays all of its partitions.
resources:
  requests:
    cpu: "1"
    memory: 2Gi
  limits:
    memory: 2Gi

# False lets pods share a machine, for a trial.
onePerMachine: true
# The label of a pod that tells the node its zone. Kubernetes sets this one from version 1.35 on.
# In 1.33 and 1.34, that needs the feature gate PodTopologyLabelsAdmission.
# SERIATIM_ZONE in `env` overrides the label.
# A pod without the label has no zone. Empty: the chart sets no zone.
zoneLabel: topology.kubernetes.io/zone
nodeSelector: {}
tolerations: []
podAnnotations: {}

# A further Service, NAME-external, for clients outside the Kubernetes cluster.
external:
  # LoadBalancer or NodePort. Empty: no such Service.
  type: ""
  annotations: {}

# Who may reach the client port: `from` of a NetworkPolicy. Empty: everyone.
# Callers need credentials in any case. These rules need a network plugin that enforces policies.
clientsFrom: []
# Who may reach the HTTP port, for example Prometheus. Empty: only probes and `kubectl port-forward`.
# Name only callers that you trust: a flood of this port makes the probes fail.
httpFrom: []

# The time that a node gets to hand its work over.
shutdownSeconds: 10
# An update stops the next pod when the last one has been ready for so long. Keep this above the
# time for which DNS caches the old address of a pod, usually 30 s. It needs Kubernetes 1.34.
minReadySeconds: 40

# Further settings of the nodes, as `env` of a container:
#   - { name: SERIATIM_LOG_LEVEL, value: debug }
env: []

# The SQS endpoint, as the Service NAME-sqs. `clientsFrom` says who may reach it.
# See docs/clients/sqs.md.
sqs:
  enabled: false
  # Endpoints take turns in sending to a queue, so one sends faster than two.
  replicas: 1
  # The Secret with authority.pem, token, keys.json, sqs.pem and sqs.key.
  # Default: NAME-sqs-credentials.
  credentialsSecret: ""
  # Further options of `seriatim sqs`, such as --redrive=move.
  args: []
  # The chart sets heldBytesMax to 32 MiB per queue. 16 full queues take half of this memory.
  resources:
    requests:
      cpu: 250m
      memory: 1Gi
    limits:
      memory: 1Gi
