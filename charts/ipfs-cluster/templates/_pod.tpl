{{- define "cluster.pod" -}}
metadata:
  labels: {{- include "cluster.labels" . | nindent 4 }}
  annotations: { kubectl.kubernetes.io/default-container: cluster }
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  # On shutdown, a peer transfers leadership and finishes pending writes.
  terminationGracePeriodSeconds: 60
  securityContext:
    runAsNonRoot: true
    runAsUser: 1000
    runAsGroup: 1000
    fsGroup: 1000
    # Otherwise every start visits every block, and makes the private keys readable by the group.
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: { type: RuntimeDefault }
  imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
  nodeSelector: {{ toJson .Values.nodeSelector }}
  tolerations: {{ toJson .Values.tolerations }}
  affinity:
    {{- if .Values.affinity }}
    {{- toYaml .Values.affinity | nindent 4 }}
    {{- else }}
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {{- include "cluster.selector" . | nindent 16 }}
    {{- end }}
  containers:
    - name: cluster
      image: {{ required "image is missing. Fix: build the Dockerfile, push the image, and set image to its name" .Values.image | quote }}
      command: [sh, -ec]
      args:
        - |
          {{- include "cluster.peerScript" . | nindent 10 }}
      env: {{- include "cluster.env" (list (include "cluster.peerEnv" .) .Values.env) | nindent 8 }}
      ports:
        - { name: api, containerPort: 9094 }
        - { name: cluster, containerPort: 9096 }
        {{- if include "cluster.s3" . }}
        - { name: s3, containerPort: 9099 }
        {{- end }}
        {{- if include "cluster.gateway" . }}
        - { name: gateway, containerPort: 8090 }
        {{- end }}
        {{- if include "cluster.metrics" . }}
        - { name: metrics, containerPort: 8888 }
        {{- end }}
      # Liveness does not depend on a quorum, which a restart would not bring back.
      startupProbe: { httpGet: { path: /health/live, port: api }, periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 360 }
      livenessProbe: { httpGet: { path: /health/live, port: api }, timeoutSeconds: 10, failureThreshold: 6 }
      readinessProbe: { httpGet: { path: /health/ready, port: api }, periodSeconds: 5, timeoutSeconds: 5 }
      resources: {{ toJson .Values.resources }}
      securityContext: {{- include "cluster.containerSecurity" . | nindent 8 }}
      volumeMounts:
        - { name: cluster, mountPath: /data/ipfs-cluster }
        - { name: tmp, mountPath: /tmp }
    - name: kubo
      image: {{ quote .Values.kubo.image }}
      # Replaces the image's entry script, which opens the unauthenticated RPC API to all pods.
      command: [sh, -ec]
      args:
        - |
          {{- include "cluster.kuboScript" . | nindent 10 }}
      env: {{- include "cluster.env" (list (include "cluster.kuboEnv" .) .Values.kubo.env) | nindent 8 }}
      ports:
        - { name: swarm, containerPort: 4001 }
        - { name: swarm-udp, containerPort: 4001, protocol: UDP }
      readinessProbe: { tcpSocket: { port: swarm } }
      resources: {{ toJson .Values.kubo.resources }}
      securityContext: {{- include "cluster.containerSecurity" . | nindent 8 }}
      volumeMounts:
        - { name: kubo, mountPath: /data/ipfs }
        - { name: kubo-tmp, mountPath: /tmp }
  volumes:
    - { name: tmp, emptyDir: {} }
    - { name: kubo-tmp, emptyDir: {} }
{{- end }}
