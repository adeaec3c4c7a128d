{{- if (.Values.podMonitor).enabled }}
{{- $monitor := include "seriatim.section" (list . "podMonitor") | fromJson -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "seriatim.allLabels" (list . "seriatim.labels" $monitor.labels) }}
spec:
  selector:
    matchLabels: {{ include "seriatim.labels" . }}
  podMetricsEndpoints:
    - port: http
      scheme: https
      interval: {{ quote $monitor.interval }}
      tlsConfig:
        serverName: {{ .Release.Name }}.{{ .Release.Namespace }}.svc
        ca:
          secret: {{ include "seriatim.authority" . }}
      authorization:
        credentials:
          name: {{ $monitor.tokenSecret | default (printf "%s-prometheus" .Release.Name) | quote }}
          key: token
      relabelings:
        # The alerts take each job whose name begins with "seriatim" for one cluster.
        - { targetLabel: job, replacement: seriatim/{{ .Release.Namespace }}/{{ .Release.Name }} }
        # A new pod has a new address, but is the same node.
        - { targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- end }}
