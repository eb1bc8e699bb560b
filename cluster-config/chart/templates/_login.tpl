{{/*
What voters need for logins, as JSON: `config` for their node.yaml or the policy, and `sources` for a projected volume with the CAs that it
names. Empty without issuers. With --reuse-values, a release of an earlier chart has no `login` or `policy`.
*/}}
{{- define "weft.login" -}}
{{- $result := dict -}}
{{- if and .Values.policy (or (.Values.login).issuers (.Values.login).builders) }}{{ fail "with a policy, move login to policy.login" }}{{ end -}}
{{- $login := (.Values.policy).login | default .Values.login | default dict | deepCopy -}}
{{- if $login.issuers -}}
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
  {{- /* By file. Neither its name nor the order depends on the entries, so that moving one restarts no voter. */ -}}
  {{- $byFile := dict -}}
  {{- range $section, $entries := $config }}{{ range $entry := $entries }}{{ if kindIs "map" .authority -}}
    {{- $key := .authority.key | default "ca.crt" -}}
    {{- range $kind, $name := omit .authority "key" -}}
      {{- $file := printf "%s_%s_%s" $kind $name $key -}}
      {{- /* Only this key: the Secret may also hold a server's private key. */ -}}
      {{- $items := list (dict "key" $key "path" $file) -}}
      {{- /* A server's CA is optional, since a voter needs it only for `weft mesh login --buildx`. Issuers come later. */ -}}
      {{- $_ := set $byFile $file (dict $kind (dict "name" $name "items" $items "optional" (eq $section "builders"))) -}}
      {{- $_ = set $entry "authority" (print "/etc/weft-login/" $file) -}}
    {{- end -}}
  {{- end }}{{ end }}{{ end -}}
  {{- $sources := list -}}
  {{- range $byFile }}{{ $sources = append $sources . }}{{ end -}}
  {{- $result = dict "config" $config "sources" $sources -}}
{{- end -}}
{{- toJson $result -}}
{{- end }}

{{/* The text of the mesh's policy; empty without the value. */}}
{{- define "weft.policy" -}}
{{- with .Values.policy -}}
  {{- $policy := pick . "classes" -}}
  {{- with (include "weft.login" $ | fromJson).config }}{{ $_ := set $policy "login" . }}{{ end -}}
  {{- toYaml $policy -}}
{{- end -}}
{{- end }}
