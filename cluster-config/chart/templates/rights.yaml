apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "weft.metadata" (list . "-voter") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "weft.metadata" (list . "-voter") | nindent 2 }}
rules:
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [{{ .Release.Name }}-ca, {{ .Release.Name }}-worker, {{ .Release.Name }}-ci]
    verbs: [get, update]
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [{{ .Release.Name }}-policy]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "weft.metadata" (list . "-voter") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}-voter}
subjects:
  - {kind: ServiceAccount, name: {{ .Release.Name }}-voter, namespace: {{ .Release.Namespace | quote }}}
