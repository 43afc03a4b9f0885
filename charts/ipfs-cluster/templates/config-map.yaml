# Not part of the pod template, so that scaling does not restart the other pods.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-peers
  labels: {{- include "cluster.labels" . | nindent 4 }}
data:
  replicas: {{ int .Values.replicas | quote }}
