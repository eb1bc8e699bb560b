{{- if .Values.monitoring.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "weft.monitoringMetadata" . | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "weft.labels" . | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      interval: 15s
      # The rules select by `job`, and the autoscalers by `mesh` and `pool`.
      relabelings:
        - {action: replace, targetLabel: job, replacement: weft}
        - action: replace
          targetLabel: job
          replacement: weft-server
          sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_component]
          regex: buildx
        - {action: replace, targetLabel: mesh, replacement: {{ .Release.Name | quote }}}
        - {action: replace, targetLabel: pool, sourceLabels: [__meta_kubernetes_pod_label_weft_pool]}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if .Values.monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "weft.monitoringMetadata" . | nindent 2 }}
spec:
  {{- .Files.Get "prometheus-rules.yaml" | nindent 2 }}
{{- end }}
