# A shop's gateway. All shops have this file, and each has its own `site`.
site: north
timeZone: Europe/Berlin

store:
  segmentMb: 1
  retentionMb: 16 # The log covers more than a month without the uplink.
  history: { rawDays: 62 } # Last month's report is exact.

plain:
  families: [tasmota, zigbee2mqtt]

modbus:
  tcp:
    - host: 127.0.0.1
      port: 5021
      devices:
        - { device: mains, unitId: 1, map: meter, everyMs: 900000 }
  maps:
    - name: meter
      numbering: from-0
      table: input
      wordOrder: high-first
      registers:
        - { name: power, address: 0, type: int32, unit: W, class: power }
        - { name: energy, address: 2, type: uint32, scale: 0.001, unit: kWh, kind: counter, class: energy }

forward:
  preset: fleet
  url: mqtt://127.0.0.1:1884
  requests: operator

meanings:
  - { metric: dew-point, label: Dew point }
  - { app: freezer, metric: temperature, label: Air temperature }

computed:
  - name: dew-point
    tag: climate
    formula: round(dewPoint(temperature, humidity), 1)
    unit: Cel

# Leaks, low batteries, dead probes and silent devices need no rule.
alerts:
  receivers:
    - { name: staff, type: webhook, urlEnv: STAFF_HOOK }
  rules:
    - name: too warm
      tag: freezer
      metric: temperature
      above: -15
      forSeconds: 1200
      unless: defrosting == 1
      severity: critical
      advice: Check the door and the compressor, and move the goods if it stays warm.
    - { name: door open, tag: freezer, state: doorOpen, equals: true, forSeconds: 300 }

automations:
  - name: defrost
    tag: freezer
    at: ["03:00"]
    severity: warning
    steps:
      - command: defrost
  - name: leak
    device: zigbee2mqtt-floor
    when: water_leak
    steps:
      - { device: tasmota-ice-maker, set: { power: false } }
