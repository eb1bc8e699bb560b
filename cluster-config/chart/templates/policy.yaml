{{- $policy := include "weft.policy" . -}}
# The first voter polls this through the API, since the kubelet takes a minute to update a volume.
apiVersion: v1
kind: Secret
metadata:
  {{- include "weft.metadata" (list . "-policy") | nindent 2 }}
type: Opaque
{{- if $policy }}
data:
  policy.yaml: {{ print $policy "\n" | b64enc }}
---
# A faulty policy fails the install or upgrade before anything is changed.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "weft.metadata" (list . "-policy-check") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    # Without the release's labels, so that it is not scraped.
    metadata:
      annotations:
        weft/policy: {{ print $policy "\n" | quote }}
    spec:
      restartPolicy: Never
      enableServiceLinks: false
      automountServiceAccountToken: false
      {{- include "weft.scheduling" (list . (omit .Values.voters "affinity")) | nindent 6 }}
      securityContext: {runAsNonRoot: true, runAsUser: 1001, runAsGroup: 1001, seccompProfile: {type: RuntimeDefault}}
      volumes:
        - name: policy
          downwardAPI:
            items:
              - path: policy.yaml
                fieldRef: {fieldPath: "metadata.annotations['weft/policy']"}
      containers:
        - name: check
          {{- include "weft.image" (list . .Values.voters) | nindent 10 }}
          workingDir: /etc/weft-policy
          # An error's line is that of the rendered policy, so that is printed too.
          args: [sh, -c, 'weft mesh policy check policy.yaml || { cat -n policy.yaml; exit 1; }']
          resources: {{ .Values.voters.resources | default dict | toJson }}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: policy, mountPath: /etc/weft-policy, readOnly: true}]
{{- end }}
