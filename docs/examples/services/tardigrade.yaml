proxy:
  port: 8000
  services:
    # An old camera that hangs, sends endless responses, and crashes with more than two callers.
    - name: camera
      urls: [http://192.168.1.20]
      concurrency: 2
      timeoutMs: 500
      answerKbMax: 512
    - name: orders
      urls: [http://127.0.0.1:9001]
    - name: orders-next
      urls: [http://127.0.0.1:9002]
  routes:
    - path: /camera
      stripPath: true
      service: camera
    # A tenth of the requests go to the new version, unless it does worse than the old one.
    - path: /orders
      service: orders
      canary: { service: orders-next, percent: 10 }
