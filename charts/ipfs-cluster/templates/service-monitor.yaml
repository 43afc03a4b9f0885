{{- if .Values.metrics.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{- merge (include "cluster.labels" . | fromYaml) .Values.metrics.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  # Sets the `job` label to ipfs-cluster.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "cluster.selector" . | nindent 6 }}
  endpoints:
    - { port: metrics, path: /metrics }
{{- end }}
