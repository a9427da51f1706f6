# The configuration inside the container. It listens on all addresses, so add a user before you start it.
data: /data/gateway
mqtt: { host: 0.0.0.0 }
http: { host: 0.0.0.0 }
