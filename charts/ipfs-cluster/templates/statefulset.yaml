{{- if lt (int .Values.initialPeers) 1 }}
{{- fail (printf "initialPeers is %v. Fix: use 1 or more" .Values.initialPeers) }}
{{- end }}
{{- if and (int .Values.replicas) (lt (int .Values.replicas) (int .Values.initialPeers)) }}
{{- fail (printf "replicas is %v, but the cluster needs its %v initial peers. Fix: raise replicas, or lower initialPeers before the first installation" .Values.replicas .Values.initialPeers) }}
{{- end }}
{{- $pod := include "cluster.pod" . }}
{{- include "cluster.assertQuorumKept" (list . (sha256sum $pod)) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "cluster.labels" . | nindent 4 }}
  # Tells the next upgrade whether it restarts the pods.
  annotations: { ipfs-cluster/pod-template: {{ sha256sum $pod | quote }} }
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ int .Values.replicas }}
  # No pod becomes ready without a quorum.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "cluster.selector" . | nindent 6 }}
  template: {{- $pod | nindent 4 }}
  volumeClaimTemplates:
    {{- range $name, $size := dict "cluster" .Values.storage "kubo" .Values.kubo.storage }}
    - metadata:
        name: {{ $name }}
        # Kubernetes rejects changes to these templates, and so an upgrade that changes initialPeers.
        annotations: { ipfs-cluster/initial-peers: {{ int $.Values.initialPeers | quote }} }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ quote $size }} } }
    {{- end }}
