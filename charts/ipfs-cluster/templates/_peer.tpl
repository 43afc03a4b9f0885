{{- define "cluster.peerScript" -}}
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
  echo "--bootstrap-expect $1 --peers $(seq -s, -f '/dns{{ if .Values.ipv6 }}6{{ else }}4{{ end }}/{{ .Release.Name }}-%g.{{ .Release.Name }}-peers/tcp/9096' 0 $(($1 - 1)))"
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
  # $HOME outlasts the container, but not the pod: a removed peer joins again only in a new pod.
  if [ -e "$HOME/started" ] && [ -e raft.join ] && ! grep -q / raft.join; then
    echo "error: this peer was removed from the cluster. Fix: lower replicas to $index, or delete the pod to let it join again" >&2
    exit 1
  fi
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
touch "$HOME/started"
exec ipfs-cluster-service daemon $join
{{- end }}

{{- define "cluster.peerEnv" -}}
{{- $secret := required "existingSecret is missing. Fix: name a Secret with the keys seed and credentials" .Values.existingSecret }}
{{- $any := ternary "/ip6/::" "/ip4/0.0.0.0" (.Values.ipv6 | default false) }}
- name: POD_NAME
  valueFrom: { fieldRef: { fieldPath: metadata.name } }
- name: REPLICAS
  valueFrom: { configMapKeyRef: { name: {{ .Release.Name }}-peers, key: replicas } }
- name: CLUSTER_IDENTITYSEED
  valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: seed } }
# After a removal, the secret alone may admit no peer, and a new pod has no join token.
- { name: CLUSTER_INVITESEEDED, value: "true" }
- name: CLUSTER_RESTAPI_BASICAUTHCREDENTIALS
  valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: credentials } }
# For ipfs-cluster-ctl in `kubectl exec`.
- name: CLUSTER_CREDENTIALS
  valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: credentials } }
- { name: IPFS_CLUSTER_PATH, value: /data/ipfs-cluster }
- { name: HOME, value: /tmp }
# ipfs-cluster-ctl connects to 127.0.0.1, which every pod has.
- { name: CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS, value: "/ip4/0.0.0.0/tcp/9094{{ if .Values.ipv6 }},/ip6/::/tcp/9094{{ end }}" }
- { name: CLUSTER_MDNSINTERVAL, value: 0s }
# Pods that have lost their volumes must not bootstrap a second cluster while the pod with the data is down.
- { name: CLUSTER_RAFT_WAITFORLEADERTIMEOUT, value: 0s }
- { name: CLUSTER_RAFT_WRITETIMEOUT, value: 15s }
{{- if .Values.kubo.swarmKeySecret }}
- { name: CLUSTER_IPFSHTTP_PRIVATESWARM, value: "true" }
{{- end }}
{{- if include "cluster.metrics" . }}
- { name: CLUSTER_METRICS_ENABLESTATS, value: "true" }
- { name: CLUSTER_METRICS_PROMETHEUSENDPOINT, value: "{{ $any }}/tcp/8888" }
{{- end }}
{{- if include "cluster.s3" . }}
- { name: CLUSTER_S3_HTTPLISTENMULTIADDRESS, value: "{{ $any }}/tcp/9099" }
{{- end }}
{{- if include "cluster.gateway" . }}
- { name: CLUSTER_GATEWAY_HTTPLISTENMULTIADDRESS, value: "{{ $any }}/tcp/8090" }
{{- with .Values.gateway.serve }}
- { name: CLUSTER_GATEWAY_SERVE, value: {{ quote . }} }
{{- end }}
{{- with .Values.gateway.publicUrl }}
- { name: CLUSTER_GATEWAY_PUBLICURL, value: {{ quote . }} }
{{- end }}
{{- with .Values.gateway.domains }}
- { name: CLUSTER_GATEWAY_DOMAINS, value: {{ join "," . | quote }} }
{{- end }}
{{- end }}
{{- end }}
