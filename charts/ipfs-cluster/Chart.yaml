apiVersion: v2
name: ipfs-cluster
description: IPFS Cluster peers, each with its own Kubo
type: application
version: 2.0.0
appVersion: 2.0.0
