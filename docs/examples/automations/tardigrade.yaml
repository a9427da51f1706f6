# The examples of the guides on computed values and automations. Test them with `tardi test` in this folder.
timeZone: Europe/Berlin

alerts:
  rules:
    - { name: too warm, tag: freezer, metric: temperature, above: -15, forSeconds: 1200, unless: defrosting }

meanings:
  - { metric: dew-point, label: Dew point }

computed:
  - { name: corrected, device: store-room, formula: temperature, offset: -0.5 }
  - name: dew-point
    tag: climate
    formula: round(dewPoint(temperature, humidity), 1)
    unit: Cel
  - name: total-power
    formula: device("meter-1").power + device("meter-2").power
    unit: W
  - { name: energy, tag: meter, formula: power, scale: 0.001, integrateOver: hours, unit: kW.h }

automations:
  - name: leak
    device: floor
    when: water_leak
    steps:
      - { device: plug, set: { power: false } }
      - { publish: shop/siren, payload: "ON" }
  - name: water
    at: ["06:00"]
    onlyIf: device("bed").moisture < 30
    steps:
      - { device: pump, set: { running: true } }
      - waitSeconds: 2400
      - { device: pump, set: { running: false } }
