{{/* The name of the clients' Service, and the prefix of all other names. The limit leaves room for the suffixes of pools. */}}
{{- define "weft.name" -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,34}$" .Release.Name) -}}
{{- fail "the release's name must begin with a letter, and have at most 35 letters, digits and hyphens" -}}
{{- end -}}
{{- .Release.Name -}}
{{- end }}

{{- define "weft.labels" -}}
app.kubernetes.io/name: weft
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "weft.voterLabels" -}}
{{ include "weft.labels" . }}
app.kubernetes.io/component: voter
{{- end }}

{{- define "weft.buildxLabels" -}}
{{ include "weft.labels" . }}
app.kubernetes.io/component: buildx
{{- end }}

{{/* Takes (list ROOT POOL). */}}
{{- define "weft.workerLabels" -}}
{{ include "weft.labels" (first .) }}
app.kubernetes.io/component: worker
weft/pool: {{ last . | quote }}
{{- end }}

{{/* Takes (list ROOT SUFFIX). */}}
{{- define "weft.metadata" -}}
name: {{ print (include "weft.name" (first .)) (last .) | quote }}
namespace: {{ (first .).Release.Namespace | quote }}
labels:
  {{- include "weft.labels" (first .) | nindent 2 }}
{{- end }}

{{/* The DNS names of the voters, separated by commas. */}}
{{- define "weft.voters" -}}
{{- range $index := until (int .Values.voters.replicas) -}}
{{- if $index }},{{ end -}}
{{ $.Release.Name }}-voter-{{ $index }}.{{ $.Release.Name }}-voter.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
{{- end -}}
{{- end }}

{{- define "weft.serviceAddress" -}}
{{- printf "%s.%s.svc.%s:%d" .Release.Name .Release.Namespace .Values.clusterDomain (int .Values.service.port) -}}
{{- end }}

{{- define "weft.clientAddress" -}}
{{- .Values.ci.address | default (include "weft.serviceAddress" .) -}}
{{- end }}

{{- define "weft.buildxAddress" -}}
{{- $host := printf "%s-buildx.%s.svc.%s" .Release.Name .Release.Namespace .Values.clusterDomain -}}
{{- .Values.buildx.address | default (printf "%s:%d" $host (int .Values.buildx.service.port)) -}}
{{- end }}

{{- define "weft.monitoringMetadata" -}}
{{- toYaml (mergeOverwrite (include "weft.metadata" (list . "") | fromYaml) (pick .Values.monitoring "labels")) -}}
{{- end }}

{{/* Takes labels as YAML. The pods that have them prefer different hosts and zones. */}}
{{- define "weft.spread" -}}
affinity:
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
      - weight: 100
        podAffinityTerm:
          topologyKey: {{ . }}
          labelSelector:
            matchLabels:
              {{- $ | nindent 14 }}
      {{- end }}
{{- end }}
