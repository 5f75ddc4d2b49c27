apiVersion: v2
name: banyan
description: A Banyan monitoring and control node, on one pod or as a failover cluster
type: application
version: 0.7.0-dev
appVersion: "0.7.0-dev"
kubeVersion: ">=1.25.0-0"
