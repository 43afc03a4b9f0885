{{/*
Takes the root context and the hash of the pod template. Fails an upgrade that would stop pods which the quorum needs.
The disruption budget applies neither to rollouts nor to scaling. The policy OrderedReady would wait for all pods, but
it cannot start a cluster whose pods are ready only with a quorum.
*/}}
{{- define "cluster.assertQuorumKept" }}
{{- $hash := last . }}
{{- with first . }}
{{- $release := .Release }}
{{- $replicas := int .Values.replicas }}
{{- if and $release.IsUpgrade $replicas (ne (int .Values.forceRevision) $release.Revision) }}
{{- $live := lookup "apps/v1" "StatefulSet" $release.Namespace $release.Name }}
{{- $restarts := ne (dig "metadata" "annotations" "ipfs-cluster/pod-template" "" $live) $hash }}
{{- $force := printf "To upgrade anyway, add --set forceRevision=%d" $release.Revision }}
{{- $down := list }}
{{- $leaving := list }}
{{- range $index := until (int (dig "spec" "replicas" $replicas $live)) }}
  {{- $name := printf "%s-%d" $release.Name $index }}
  {{- $pod := lookup "v1" "Pod" $release.Namespace $name }}
  {{- $isReady := false }}
  {{- range dig "status" "conditions" list $pod }}
    {{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}{{ $isReady = true }}{{ end }}
  {{- end }}
  {{- if not $isReady }}
    {{- $down = append $down $name }}
  {{- else if ge $index $replicas }}
    {{- $leaving = append $leaving $name }}
  {{- else if and $restarts $down }}
    {{- /* A rollout goes from the last pod to the first, and waits only for the pods that it has replaced. */}}
    {{- fail (printf "this upgrade would restart %s while these pods are not ready: %s. Fix: repeat it when they are ready. %s" $name (join ", " $down) $force) }}
  {{- end }}
{{- end }}
{{- if ge (len $leaving) $replicas }}
  {{- fail (printf "replicas is %d, but the cluster would lose its quorum without %s. Fix: first remove them with `ipfs-cluster-ctl peers rm`. %s" $replicas (join ", " $leaving) $force) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
