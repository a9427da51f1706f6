parts:
  sdm120:
    type: modbus
    tx: 8
    rx: 9
    enable: 10
    baud: 9600
    note: Set the meter to 9600 baud, unit 1.
    floats:
      voltage: { address: 0, value: 230.5 }
      current: { address: 6, value: 3.125 }
      power: { address: 12, value: 720 }
  s0: { type: pulse-meter, pin: 15, bounceMs: 2, note: "OUT is S0+, GND is S0−." }
