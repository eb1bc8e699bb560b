{{/*
What voters need for logins, as JSON: `config` for their node.yaml, and `sources` for a projected volume with the CAs that it
names. Empty without issuers. With --reuse-values, a release of an earlier chart has no `login`.
*/}}
{{- define "weft.login" -}}
{{- $result := dict -}}
{{- if (.Values.login).issuers -}}
  {{- $login := deepCopy .Values.login -}}
  {{- $builders := $login.builders | default list -}}
  {{- if (.Values.buildx).enabled -}}
    {{- $classes := .Values.buildx.classes | default (list .Values.ci.class) -}}
    {{- range $builders }}{{ if has .class $classes -}}
      {{- fail (printf "login.builders: the chart's own servers have the class %s; use buildx.address" .class) -}}
    {{- end }}{{ end -}}
    {{- range reverse $classes -}}
      {{- $own := dict "class" . "address" (include "weft.buildxAddress" $) -}}
      {{- with $.Values.buildx.authority }}{{ $_ := set $own "authority" . }}{{ end -}}
      {{- $builders = prepend $builders $own -}}
    {{- end -}}
  {{- end -}}
  {{- $config := dict "issuers" $login.issuers -}}
  {{- with $builders }}{{ $_ := set $config "builders" . }}{{ end -}}
  {{- $sources := list -}}
  {{- range $section, $entries := $config }}{{ range $index, $entry := $entries }}{{ if kindIs "map" .authority -}}
    {{- $file := printf "%s-%d.pem" $section $index -}}
    {{- /* Only this key: the Secret may also hold a server's private key. */ -}}
    {{- $items := list (dict "key" (.authority.key | default "ca.crt") "path" $file) -}}
    {{- range $kind, $name := omit .authority "key" -}}
      {{- /* A server's CA is optional, since a voter needs it only for `weft mesh login --buildx`. */ -}}
      {{- $sources = append $sources (dict $kind (dict "name" $name "items" $items "optional" (eq $section "builders"))) -}}
    {{- end -}}
    {{- $_ := set $entry "authority" (print "/etc/weft-login/" $file) -}}
  {{- end }}{{ end }}{{ end -}}
  {{- $result = dict "config" $config "sources" $sources -}}
{{- end -}}
{{- toJson $result -}}
{{- end }}
