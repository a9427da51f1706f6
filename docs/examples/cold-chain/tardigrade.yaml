# A shop's gateway. All shops have this file, and each has its own `site`.
site: north
timeZone: Europe/Berlin

store:
  segmentMb: 1
  retentionMb: 16 # The log covers more than a month without the uplink.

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

# Leaks, low batteries, dead probes and silent boards need no rule.
alerts:
  receivers:
    - { name: staff, type: webhook, urlEnv: STAFF_HOOK, repeatMinutes: 30 }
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
    # A Zigbee sensor sleeps, so its bridge would miss it only after a day. It reports its battery about every hour.
    - { name: no word from the floor, device: zigbee2mqtt-floor, metric: battery, staleSeconds: 3h, severity: critical }

# A watchdog such as healthchecks.io tells you when these calls stop, as in a power cut.
heartbeat: { urlEnv: HEARTBEAT_URL }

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

devices:
  - { id: freezer-1, label: Ice cream chest, tags: [freezer] }
  - { id: freezer-2, label: Fish freezer, tags: [freezer] }
  - { id: freezer-3, label: Vegetable freezer, tags: [freezer] }
  - { id: mains, label: Electricity meter }
  - { id: zigbee2mqtt-floor, label: Floor sensor }
  - { id: zigbee2mqtt-store-room, label: Store room, tags: [climate] }
  - { id: tasmota-ice-maker, label: Ice maker }

dashboards:
  - id: shop
    title: Shop
    tiles:
      - { kind: chart, device: freezer-1, name: temperature }
      - { kind: value, device: freezer-1, name: doorOpen }
      - { kind: control, device: freezer-1, name: setPoint }
      - { kind: chart, device: freezer-2, name: temperature }
      - { kind: value, device: freezer-2, name: doorOpen }
      - { kind: control, device: freezer-2, name: setPoint }
      - { kind: chart, device: freezer-3, name: temperature }
      - { kind: value, device: freezer-3, name: doorOpen }
      - { kind: control, device: freezer-3, name: setPoint }
      - { kind: value, device: zigbee2mqtt-floor, name: water-leak, title: Floor }
      - { kind: value, device: zigbee2mqtt-store-room, name: dew-point }
      - { kind: control, device: tasmota-ice-maker, name: power, title: Power }
      - { kind: consumption, device: mains, name: energy, title: Energy }
