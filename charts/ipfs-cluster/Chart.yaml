apiVersion: v2
name: ipfs-cluster
description: IPFS Cluster peers, each with its own Kubo
type: application
version: 1.3.0
appVersion: 1.3.0
