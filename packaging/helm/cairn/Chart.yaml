apiVersion: v2
name: cairn
description: A Redis-compatible server that keeps its data on disk
type: application
# bin/cairn-package replaces this with the version of the build.
version: 0.0.0
kubeVersion: ">=1.27.0-0"
