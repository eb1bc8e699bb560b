{{/* What pods share. Each template takes (list ROOT GROUP), where GROUP is `voters`, `buildx` or a merged pool. */}}

{{- define "weft.config" -}}
{{- $root := first . }}{{ $group := last . -}}
{{- $config := mergeOverwrite (deepCopy ($root.Values.config | default dict)) (deepCopy ($group.config | default dict)) -}}
{{- range list "name" "store" "tls" "peers" "ledger" "cache" "login" "policy" "metrics" "drainTimeout" -}}
  {{- if hasKey $config . }}{{ fail (printf "config.%s is set by the chart; see values.yaml" .) }}{{ end -}}
{{- end -}}
{{- $capacity := $config.capacity | default dict -}}
{{- if hasKey $capacity "slots" }}{{ fail "config.capacity.slots is set by the chart; use workers.slots" }}{{ end -}}
{{- $_ := set $config "capacity" (set $capacity "slots" (int $group.slots)) -}}
{{- $_ = set $config "metrics" (dict "listen" "0.0.0.0:5070") -}}
{{- $_ = set $config "drainTimeout" (printf "%ds" (int $group.drainSeconds)) -}}
{{- /* With --reuse-values, a release of an earlier chart has no `cache`. */ -}}
{{- if ($root.Values.cache).repo -}}
  {{- $_ = set $config "cache" (pick $root.Values.cache "repo" "plainHTTP" "mounts") -}}
  {{- if include "weft.cacheSecret" . }}{{ $_ = set $config.cache "dockerConfig" "/etc/weft-cache" }}{{ end -}}
{{- end -}}
{{- /* Nothing of the policy is in a pod, so a change restarts none. */ -}}
{{- if not $root.Values.policy -}}
  {{- with $group.login }}{{ $_ = set $config "login" . }}{{ end -}}
  {{- if and (include "weft.isUnprivileged" $group) (not $config.classes) -}}
    {{- $network := include "weft.hasTun" $group | empty | ternary "host" "nat" -}}
    {{- $_ = set $config "classes" (list (dict "name" "default" "publish" (list "**") "users" "auto" "network" $network)) -}}
  {{- end -}}
{{- else if or ($root.Values.config).classes ($root.Values.voters.config).classes -}}
  {{- fail "with a policy, move config.classes to policy.classes; only workers may have their own" -}}
{{- else if not $config.classes -}}
  {{- $_ = set $config "policy" "required" -}}
{{- end -}}
{{- $administrators := dig "administrators" (list "client:admin") $config -}}
{{- /* All possible voters: a new one adds itself before the old ones restart with a new list. */ -}}
{{- range until 7 }}{{ $administrators = append $administrators (printf "node:%s-voter-%d" $root.Release.Name .) }}{{ end -}}
{{- $_ = set $config "administrators" (uniq $administrators) -}}
{{- toYaml $config -}}
{{- end }}

{{- define "weft.cacheSecret" -}}
{{- with (first .).Values.cache }}{{ if .repo }}{{ .dockerConfigSecret | default "" }}{{ end }}{{ end -}}
{{- end }}

{{/*
The config is an annotation, mounted as a file. Unlike a ConfigMap it changes only with the pod, so a faulty one stops the
rollout and never reaches an old pod that restarts.
*/}}
{{- define "weft.podAnnotations" -}}
{{- toYaml (merge (dict "weft/config" (print (include "weft.config" .) "\n")) ((last .).podAnnotations | default dict)) -}}
{{- end }}

{{- define "weft.scheduling" -}}
{{- $root := first . }}{{ $group := last . -}}
{{- $hosts := dict "kubernetes.io/os" "linux" -}}
{{- with $group.platform }}{{ $_ := set $hosts "kubernetes.io/arch" (base .) }}{{ end -}}
nodeSelector: {{ merge $hosts ($group.nodeSelector | default dict) | toJson }}
{{- range $key, $value := merge (pick $group "affinity" "tolerations" "priorityClassName") (pick $root.Values "imagePullSecrets") }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Ends in the list `volumes`, to which a caller may add. */}}
{{- define "weft.pod" -}}
{{- $group := last . -}}
enableServiceLinks: false
{{- /* A node exits at most 20 s after its drainTimeout; a voter's preStop hook takes 5 s. */}}
terminationGracePeriodSeconds: {{ add $group.drainSeconds 30 }}
{{ include "weft.scheduling" . }}
volumes:
  {{- range $group.volumes }}
  - {{ toJson . }}
  {{- end }}
  - name: config
    downwardAPI:
      items:
        - path: extra.yaml
          fieldRef: {fieldPath: "metadata.annotations['weft/config']"}
  {{- with include "weft.cacheSecret" . }}
  - name: cache-credentials
    secret:
      secretName: {{ quote . }}
      {{- /* 0440: a voter reads it through its fsGroup. */}}
      defaultMode: 288
      items: [{key: .dockerconfigjson, path: config.json}]
  {{- end }}
{{- end }}

{{- define "weft.image" -}}
{{- $root := first . }}{{ $group := last . -}}
image: {{ $group.image | default $root.Values.image | required "name the node image: --set image=REPO:TAG" | quote }}
imagePullPolicy: {{ $root.Values.imagePullPolicy | quote }}
{{- end }}

{{- define "weft.container" -}}
{{ include "weft.image" . }}
resources: {{ (last .).resources | default dict | toJson }}
terminationMessagePolicy: FallbackToLogsOnError
{{- /* A node tries to join for 5 minutes before it listens. /health is no sign of life: it fails on a full disk. */}}
startupProbe:
  tcpSocket: {port: metrics}
  periodSeconds: 2
  failureThreshold: 180
livenessProbe:
  httpGet: {port: metrics, path: /metrics}
  periodSeconds: 20
  timeoutSeconds: 10
  failureThreshold: 6
{{- end }}

{{- define "weft.volumeMounts" -}}
- {name: data, mountPath: /var/lib/weft}
- {name: config, mountPath: /etc/weft-config, readOnly: true}
{{- if include "weft.cacheSecret" . }}
- {name: cache-credentials, mountPath: /etc/weft-cache, readOnly: true}
{{- end }}
{{- range (last .).volumeMounts }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "weft.env" -}}
{{- $values := (first .).Values -}}
- {name: WEFT_NODE_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: WEFT_NODE_DIR, value: /var/lib/weft/config}
- {name: WEFT_NODE_STORE, value: /var/lib/weft/store}
- {name: WEFT_NODE_EXTRA_CONFIG, value: /etc/weft-config/extra.yaml}
{{- with $values.ledger.repos }}
- {name: WEFT_NODE_LEDGER_REPOS, value: {{ toJson . | quote }}}
{{- end }}
{{- range (last .).env }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "weft.claim" -}}
accessModes: [ReadWriteOnce]
resources:
  requests:
    storage: {{ (last .).storage.size | quote }}
{{- with (last .).storage.class }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* The source of a volume that is deleted with its pod. */}}
{{- define "weft.store" -}}
{{- if (last .).storage.size -}}
ephemeral:
  volumeClaimTemplate:
    spec:
      {{- include "weft.claim" . | nindent 6 }}
{{- else -}}
emptyDir: {}
{{- end }}
{{- end }}
