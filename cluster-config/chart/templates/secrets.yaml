{{- /* The voters fill these. Without `data` here, no key gets into Helm's records, and an upgrade or rollback changes none. */}}
{{- range list "-ca" "-worker" "-ci" }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "weft.metadata" (list $ .) | nindent 2 }}
  {{- if eq . "-ca" }}
  annotations: {helm.sh/resource-policy: keep}
  {{- end }}
type: Opaque
{{- end }}
