# The configuration inside the container. It listens on all addresses, so add a user before you start it.
data: /data/gateway
# Add the names and addresses by which clients reach the container's host.
authority: { names: [tardigrade] }
mqtt: { host: 0.0.0.0, port: 8883, tls: { cert: auto, key: auto } }
http: { host: 0.0.0.0, port: 8443, tls: { cert: auto, key: auto } }
