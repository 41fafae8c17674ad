apiVersion: v2
name: cairn
description: A private Cairn network with an S3 endpoint
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.25.0-0"
