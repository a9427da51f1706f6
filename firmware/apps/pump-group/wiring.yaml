parts:
  number: { type: jumpers, first: 2, second: 3, note: "Board 1 has none, board 2 has the first, and board 3 the second." }
  pump: { type: relay, pin: 7 }
  line: { type: rs485, tx: 8, rx: 9, baud: 19200, note: A module that turns round by itself. }
  flow:
    type: pulse-meter
    pin: 15
    frequency: 5 # A simulated meter always turns, because the app gives up a pump that runs dry.
    note: A YF-S201, its red wire to VBUS. Its pulses have 5 V, so lead them through a level shifter.
