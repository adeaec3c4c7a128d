apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "seriatim.allLabels" (list . "seriatim.labels") }}
spec:
  # Any two nodes may be the majority of a partition, however large the cluster is.
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "seriatim.labels" . }}
