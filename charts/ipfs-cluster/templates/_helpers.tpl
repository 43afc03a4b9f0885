{{- define "cluster.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "cluster.labels" -}}
{{ include "cluster.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "cluster.metrics" -}}
{{ if or .Values.metrics.enabled .Values.metrics.serviceMonitor.enabled }}true{{ end }}
{{- end }}

{{- define "cluster.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: { drop: [ALL] }
{{- end }}

{{/* `helm upgrade --reuse-values` from a chart without the gateway or S3 has no values for them. */}}
{{- define "cluster.gateway" -}}
{{- if (.Values.gateway).enabled }}true{{ end }}
{{- end }}

{{- define "cluster.s3" -}}
{{- if (.Values.s3).enabled }}true{{ end }}
{{- end }}

{{/* Takes the chart's variables as YAML, and the user's, which replace those of the same name. */}}
{{- define "cluster.env" -}}
{{- $overrides := last . | default list }}
{{- $isOverridden := dict }}
{{- range $overrides }}{{ $_ := set $isOverridden .name true }}{{ end }}
{{- $env := list }}
{{- range first . | fromYamlArray }}
{{- if not (hasKey $isOverridden .name) }}{{ $env = append $env . }}{{ end }}
{{- end }}
{{- concat $env $overrides | toYaml }}
{{- end }}

{{/* The part of its spec that every Service has. */}}
{{- define "cluster.service" -}}
{{- if .Values.ipv6 -}}
ipFamilies: [IPv6]
{{ end -}}
selector: {{- include "cluster.selector" . | nindent 2 }}
{{- end }}
