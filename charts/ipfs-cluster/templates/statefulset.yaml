{{- if lt (int .Values.initialPeers) 1 }}
{{- fail (printf "initialPeers is %v. Fix: use 1 or more" .Values.initialPeers) }}
{{- end }}
{{- if and (int .Values.replicas) (lt (int .Values.replicas) (int .Values.initialPeers)) }}
{{- fail (printf "replicas is %v, but the cluster needs its %v initial peers. Fix: raise replicas, or lower initialPeers before the first installation" .Values.replicas .Values.initialPeers) }}
{{- end }}
{{- $secret := required "existingSecret is missing. Fix: name a Secret with the keys seed and credentials" .Values.existingSecret -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "cluster.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ int .Values.replicas }}
  # No pod becomes ready without a quorum.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "cluster.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "cluster.labels" . | nindent 8 }}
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
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "cluster.selector" . | nindent 20 }}
        {{- end }}
      containers:
        - name: cluster
          image: {{ required "image is missing. Fix: build the Dockerfile, push the image, and set image to its name" .Values.image | quote }}
          command: [sh, -ec]
          args:
            - |
              index=${POD_NAME##*-}
              initial={{ int .Values.initialPeers }}
              case $CLUSTER_CREDENTIALS in
                ?*:*[![:space:]]*) ;;
                *) echo 'error: the key credentials of the Secret has no password. Fix: set it to USER:PASSWORD' >&2 && exit 1 ;;
              esac
              # `init` saves the variables that it sees, which would then outlast their removal from the values.
              init() {
                env -i PATH="$PATH" HOME="$HOME" CLUSTER_IDENTITYSEED="$CLUSTER_IDENTITYSEED" \
                  ipfs-cluster-service init --force "$@"
              }
              # The flags of `init` for a cluster of the first $1 pods.
              peerset() {
                echo "--bootstrap-expect $1 --peers $(seq -s, -f '/dns4/{{ .Release.Name }}-%g.{{ .Release.Name }}-peers/tcp/9096' 0 $(($1 - 1)))"
              }
              # The addresses of the first $1 pods. A throwaway `init` derives their IDs from the seed.
              addresses() {
                scratch=$(mktemp -d)
                init --config "$scratch" --identity-index 0 $(peerset "$1") 2>"$scratch/log" ||
                  { cat "$scratch/log" >&2; exit 1; }
                cat "$scratch/peerstore"
                rm -r "$scratch"
              }
              cd "$IPFS_CLUSTER_PATH"
              own=$(addresses $((index + 1)))
              if [ -e identity.json ] && ! grep -qF "${own##*/}" identity.json; then
                # The volume has all that a member needs. Addresses from this seed would be those of another cluster.
                echo 'warning: the seed has changed, so new pods and pods that lose their volume cannot join. Fix: restore the seed in the Secret' >&2
              elif [ "$index" -ge "$initial" ]; then
                others=$(addresses "$initial")
                join="--bootstrap $(echo "$others" | paste -sd, -)"
                [ -e identity.json ] || init --config "$PWD" --identity-index "$index"
              else
                [ -e identity.json ] || init --config "$PWD" --identity-index "$index" $(peerset "$initial")
                # Before it bootstraps a cluster, a peer asks those in its peerstore. A later pod may have the data.
                [ -e raft ] || addresses $((REPLICAS > initial ? REPLICAS : initial)) >peerstore
              fi
              if [ -e readmit ]; then # an operator has requested quorum recovery
                # One attempt only: a request that was left behind would force a recovery at some later restart.
                lost=$(cat readmit)
                rm readmit
                ipfs-cluster-service state recover --force --readmit "$lost"
              fi
              exec ipfs-cluster-service daemon $join
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: REPLICAS
              valueFrom: { configMapKeyRef: { name: {{ .Release.Name }}-peers, key: replicas } }
            - name: CLUSTER_IDENTITYSEED
              valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: seed } }
            - name: CLUSTER_RESTAPI_BASICAUTHCREDENTIALS
              valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: credentials } }
            # For ipfs-cluster-ctl in `kubectl exec`.
            - name: CLUSTER_CREDENTIALS
              valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: credentials } }
            - { name: IPFS_CLUSTER_PATH, value: /data/ipfs-cluster }
            - { name: HOME, value: /tmp }
            - { name: CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS, value: /ip4/0.0.0.0/tcp/9094 }
            - { name: CLUSTER_MDNSINTERVAL, value: 0s }
            # Pods that have lost their volumes must not bootstrap a second cluster while the pod with the data is down.
            - { name: CLUSTER_RAFT_WAITFORLEADERTIMEOUT, value: 0s }
            {{- if include "cluster.metrics" . }}
            - { name: CLUSTER_METRICS_ENABLESTATS, value: "true" }
            - { name: CLUSTER_METRICS_PROMETHEUSENDPOINT, value: /ip4/0.0.0.0/tcp/8888 }
            {{- end }}
            {{- if include "cluster.gateway" . }}
            - { name: CLUSTER_GATEWAY_HTTPLISTENMULTIADDRESS, value: /ip4/0.0.0.0/tcp/8090 }
            {{- with .Values.gateway.publicUrl }}
            - { name: CLUSTER_GATEWAY_PUBLICURL, value: {{ quote . }} }
            {{- end }}
            {{- with .Values.gateway.domains }}
            - { name: CLUSTER_GATEWAY_DOMAINS, value: {{ join "," . | quote }} }
            {{- end }}
            {{- end }}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - { name: api, containerPort: 9094 }
            - { name: cluster, containerPort: 9096 }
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
          securityContext: {{- include "cluster.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - { name: cluster, mountPath: /data/ipfs-cluster }
            - { name: tmp, mountPath: /tmp }
        - name: kubo
          image: {{ quote .Values.kubo.image }}
          # Replaces the image's entry script, which opens the unauthenticated RPC API to all pods.
          command: [sh, -ec]
          args:
            - |
              [ -e "$IPFS_PATH/config" ] || ipfs init
              # A killed daemon leaves this file, and `ipfs config` would then try to reach that daemon.
              rm -f "$IPFS_PATH/api"
              ipfs config Datastore.StorageMax {{ quote .Values.kubo.storageMax }}
              exec ipfs daemon --migrate=true
          env:
            - { name: IPFS_PATH, value: /data/ipfs }
          ports:
            - { name: swarm, containerPort: 4001 }
            - { name: swarm-udp, containerPort: 4001, protocol: UDP }
          readinessProbe: { tcpSocket: { port: swarm } }
          resources: {{ toJson .Values.kubo.resources }}
          securityContext: {{- include "cluster.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - { name: kubo, mountPath: /data/ipfs }
            - { name: kubo-tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: kubo-tmp, emptyDir: {} }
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
