battery: { mah: 2500 }
budget: { lifeDays: 730, bytesPerDay: 10000 }
# The chip and a regulator with a low quiescent current.
board: { powerDownMa: 0.015 }
parts:
  sonar: { type: hc-sr04, trig: 6, echo: 7, ma: 15, poweredBy: 1 }
  float: { type: button, pin: 3 }
