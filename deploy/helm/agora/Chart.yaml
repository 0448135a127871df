apiVersion: v2
name: agora
description: A replicated online shop in one program
type: application
version: 0.10.0
appVersion: 0.10.0
