{{/* Takes a merged pool. With --reuse-values, a release of an earlier chart has no `privileged`. */}}
{{- define "weft.isUnprivileged" -}}
{{- if eq (toString .privileged) "false" }}true{{ end -}}
{{- end }}

{{/* Takes a merged pool. Only a device plugin gives such a pod /dev/net/tun, and each has its own name for the resource. */}}
{{- define "weft.hasTun" -}}
{{- range $name, $count := (.resources).limits -}}
  {{- if and (regexMatch "/(.*[^a-z])?tun([^a-z].*)?$" $name) (int $count) }}true{{ end -}}
{{- end -}}
{{- end }}

{{/* Takes (list ROOT NAME POOL), and fails for values with which the pool's workers would build nothing. */}}
{{- define "weft.checkUnprivileged" -}}
{{- $root := first . }}{{ $pool := last . -}}
{{- $subject := printf "the pool %s has `privileged: false`" (index . 1) -}}
{{- if semverCompare "<1.30.0-0" $root.Capabilities.KubeVersion.Version -}}
  {{- fail (printf "%s, which needs Kubernetes 1.30 or later" $subject) -}}
{{- end -}}
{{- if eq (dig "seccompProfile" "type" "" ($pool.securityContext | default dict)) "RuntimeDefault" -}}
  {{- fail (printf "%s, and the seccomp profile RuntimeDefault forbids its mounts: use Localhost or Unconfined" $subject) -}}
{{- end -}}
{{- $own := (include "weft.config" (list $root $pool) | fromYaml).classes -}}
{{- $classes := $own | default ($root.Values.policy).classes -}}
{{- $refusals := list -}}
{{- range $class := $classes -}}
  {{- $needs := list -}}
  {{- if eq (.users | default "own") "own" }}{{ $needs = append $needs "`users: auto`" }}{{ end -}}
  {{- if and (eq (.network | default "nat") "nat") (not (include "weft.hasTun" $pool)) -}}
    {{- $needs = append $needs "`network: host` or `none` (or a device plugin's tun in resources.limits)" -}}
  {{- end -}}
  {{- /* A node does not start with such a class in its config. One with a limit it only leaves to other nodes. */ -}}
  {{- $isFatal := and $own $needs -}}
  {{- range list "memory" "processes" -}}
    {{- if hasKey $class . }}{{ $needs = append $needs (printf "no `%s`" .) }}{{ end -}}
  {{- end -}}
  {{- $refusal := printf "the class %v needs %s" .name (join " and " $needs) -}}
  {{- if $isFatal }}{{ fail (printf "%s, so %s" $subject $refusal) }}{{ end -}}
  {{- if $needs }}{{ $refusals = append $refusals $refusal }}{{ end -}}
{{- end -}}
{{- if eq (len $refusals) (len $classes) -}}
  {{- fail (printf "%s, and could build no class: %s" $subject (join "; " $refusals)) -}}
{{- end -}}
{{- end }}
