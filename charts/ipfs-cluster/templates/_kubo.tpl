{{- define "cluster.kuboScript" -}}
[ -e "$IPFS_PATH/config" ] || ipfs init ${IPFS_PROFILE:+"--profile=$IPFS_PROFILE"}
# A killed daemon leaves this file, and the commands below would then try to reach that daemon.
rm -f "$IPFS_PATH/api"
# `ipfs config` refuses a repository of an older version.
ipfs repo migrate
if [ -n "$IPFS_SWARM_KEY" ]; then
  (umask 077 && printf '%s\n' "$IPFS_SWARM_KEY" >"$IPFS_PATH/swarm.key.new")
  mv -f "$IPFS_PATH/swarm.key.new" "$IPFS_PATH/swarm.key"
  unset IPFS_SWARM_KEY
  # In a private swarm, Kubo rejects the services of the public network, and WebSockets on the TCP port.
  for key in AutoConf.Enabled AutoTLS.Enabled Swarm.Transports.Network.Websocket; do ipfs config --json $key false; done
  for key in Bootstrap Routing.DelegatedRouters Ipns.DelegatedPublishers; do ipfs config --json $key '[]'; done
  ipfs config --json DNS.Resolvers '{}'
  ipfs config Routing.Type dht
fi
ipfs config Datastore.StorageMax {{ quote .Values.kubo.storageMax }}
{{- range $section, $value := .Values.kubo.config }}
{{- if or $value (not (kindIs "map" $value)) }}{{ include "cluster.kuboConfig" (list $section $value) }}{{ end }}
{{- end }}
# By default, Kubo acknowledges blocks that are not on disk yet. `ipfs config` cannot address the list that has this key.
sed -i 's/"sync": *false/"sync": true/' "$IPFS_PATH/config"
exec ipfs daemon
{{- end }}

{{/*
Takes a path in Kubo's configuration and a value. Sets each key of an object separately, so that its other keys stay.
An object with keys that a path cannot hold, such as domain names, is set as a whole.
*/}}
{{- define "cluster.kuboConfig" }}
{{- $path := first . }}
{{- $value := last . }}
{{- if and (kindIs "map" $value) (regexMatch "^[\\w-]+$" (keys $value | join "")) }}
{{- range $key, $child := $value }}{{ include "cluster.kuboConfig" (list (printf "%s.%s" $path $key) $child) }}{{ end }}
{{- else }}
{{- /* The shell would interpret a quote, and Kubernetes a dollar sign. */}}
ipfs config --json -- {{ $path }} '{{ toJson $value | replace "'" "\\u0027" | replace "$" "\\u0024" }}'
{{- end }}
{{- end }}

{{- define "cluster.kuboEnv" -}}
- { name: IPFS_PATH, value: /data/ipfs }
{{- with .Values.kubo.profiles }}
- { name: IPFS_PROFILE, value: {{ join "," . | quote }} }
{{- end }}
{{- with .Values.kubo.swarmKeySecret }}
- name: IPFS_SWARM_KEY
  valueFrom: { secretKeyRef: { name: {{ quote . }}, key: swarm.key } }
{{- end }}
{{- end }}
