apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: {{- include "cluster.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Peers must resolve each other before they are ready.
  publishNotReadyAddresses: true
  {{- include "cluster.service" . | nindent 2 }}
  ports:
    - { name: cluster, port: 9096, targetPort: cluster }
    {{- if include "cluster.metrics" . }}
    - { name: metrics, port: 8888, targetPort: metrics }
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "cluster.labels" . | nindent 4 }}
spec:
  # A dashboard session is valid only on the peer that started it.
  sessionAffinity: ClientIP
  {{- include "cluster.service" . | nindent 2 }}
  ports:
    - { name: api, port: 9094, targetPort: api }
---
# No pod is ready without a quorum, but those that kept running still serve reads and the dashboard.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-all
  labels: {{- include "cluster.labels" . | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  sessionAffinity: ClientIP
  {{- include "cluster.service" . | nindent 2 }}
  ports:
    - { name: api, port: 9094, targetPort: api }
{{- if include "cluster.gateway" . }}
{{- $service := .Values.gateway.service | default dict }}
---
# A Service of its own, so that exposing the gateway never exposes the API.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-gateway
  labels: {{- include "cluster.labels" . | nindent 4 }}
  annotations: {{ $service.annotations | default dict | toJson }}
spec:
  type: {{ $service.type | default "ClusterIP" | quote }}
  publishNotReadyAddresses: {{ $service.publishNotReadyAddresses | default false }}
  {{- include "cluster.service" . | nindent 2 }}
  ports:
    - { name: gateway, port: 8090, targetPort: gateway }
{{- end }}
{{- if include "cluster.s3" . }}
{{- $service := .Values.s3.service | default dict }}
---
# Without session affinity: any peer continues an upload that another has begun.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-s3
  labels: {{- include "cluster.labels" . | nindent 4 }}
  annotations: {{ $service.annotations | default dict | toJson }}
spec:
  type: {{ $service.type | default "ClusterIP" | quote }}
  {{- include "cluster.service" . | nindent 2 }}
  ports:
    - { name: s3, port: 9099, targetPort: s3 }
{{- end }}
