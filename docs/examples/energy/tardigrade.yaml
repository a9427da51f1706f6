# A house with three tenants and solar panels. Take the addresses and registers from your own devices' manuals.
site: house
timeZone: Europe/Berlin

store: { segmentMb: 1, retentionMb: 16 }

modbus:
  serial:
    - port: /dev/ttyUSB0
      baud: 9600
      parity: even
      devices:
        - { device: flat-1, unitId: 1, map: meter, everyMs: 300000 }
        - { device: flat-2, unitId: 2, map: meter, everyMs: 300000 }
        - { device: flat-3, unitId: 3, map: meter, everyMs: 300000 }
  tcp:
    - host: 192.0.2.40
      devices:
        - { device: inverter, unitId: 126, map: inverter, everyMs: 300000 }
  maps:
    - name: meter
      numbering: from-0
      table: input
      wordOrder: high-first
      registers:
        - { name: power, address: 0, type: int32, unit: W, class: power }
        - { name: energy, address: 2, type: uint32, scale: 0.001, unit: kWh, kind: counter, class: energy }
    - name: inverter
      numbering: from-0
      table: holding
      wordOrder: high-first
      registers:
        - { name: power, address: 0, type: int32, unit: W, class: power }
        - { name: energy, address: 2, type: uint32, scale: 0.001, unit: kWh, kind: counter, class: energy }
        - { name: status, address: 4, type: uint16, enum: { asleep: 0, producing: 1, fault: 2 } }

plain:
  families: [tasmota]

computed:
  - name: tenants-power
    formula: sum(tag("tenant").power)
    unit: W

alerts:
  receivers:
    - { name: caretaker, type: webhook, urlEnv: CARETAKER_HOOK, repeatMinutes: 30 }
  rules:
    - { name: inverter fault, device: inverter, state: status, equals: fault, forSeconds: 600 }
    - { name: overload, tag: tenant, metric: power, above: 9000, forSeconds: 1200 }
    - { name: no solar reading, device: inverter, metric: power, staleSeconds: 30m }

# A watchdog such as healthchecks.io tells you when these calls stop, as in a power cut.
heartbeat: { urlEnv: HEARTBEAT_URL }

automations:
  - name: solar-boiler
    at: ["12:00"]
    onlyIf: device("inverter").power > 2000
    steps:
      - { device: tasmota-boiler, set: { power: true } }
      - waitSeconds: 7200
      - { device: tasmota-boiler, set: { power: false } }

devices:
  - { id: flat-1, label: Ground floor, tags: [tenant] }
  - { id: flat-2, label: First floor, tags: [tenant] }
  - { id: flat-3, label: Attic, tags: [tenant] }
  - { id: inverter, label: Solar panels }
  - { id: tasmota-boiler, label: Boiler }
  - { id: tasmota-laundry, label: Laundry }
  - { id: water, label: Water meter }

dashboards:
  - id: house
    title: House
    tiles:
      - { kind: consumption, device: flat-1, name: energy }
      - { kind: consumption, device: flat-2, name: energy }
      - { kind: consumption, device: flat-3, name: energy }
      - { kind: consumption, device: inverter, name: energy }
      - { kind: consumption, device: tasmota-laundry, name: energy }
      - { kind: consumption, device: water, name: water }
      - { kind: chart, device: computed, name: tenants-power }
      - { kind: control, device: tasmota-boiler, name: power }
