apiVersion: v2
name: basket
version: 1.0.0
