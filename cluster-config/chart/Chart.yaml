apiVersion: v2
name: weft
description: A build mesh for container images, behind one address
version: 0.5.0
kubeVersion: '>=1.27.0-0'
