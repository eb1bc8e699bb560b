# The one address of clients. The voters relay to the workers.
apiVersion: v1
kind: Service
metadata:
  {{- include "weft.metadata" (list . "") | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type | quote }}
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    {{- include "weft.voterLabels" . | nindent 4 }}
  ports:
    - {name: peers, port: {{ int .Values.service.port }}, targetPort: peers}
---
# The voters' DNS names, which they need before they can be ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "weft.metadata" (list . "-voter") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "weft.voterLabels" . | nindent 4 }}
  ports:
    - {name: peers, port: 5090}
    - {name: ledger, port: 5095}
