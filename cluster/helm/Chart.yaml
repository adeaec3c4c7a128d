apiVersion: v2
name: seriatim
description: A Raft-replicated message broker that keeps order per message group
version: 0.3.0
appVersion: "0.3.0"
# For pods that count from 1, and for the pre-stop sleep.
kubeVersion: ">=1.31.0-0"
