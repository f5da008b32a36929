apiVersion: v2
name: cairn
description: A Redis-compatible server that keeps its data on disk
type: application
version: 0.1.0
kubeVersion: ">=1.27.0-0"
