parts:
  air: { type: bme280, sda: 16, scl: 17, note: "SDO to GND for address 0x76, CSB to 3V3" }
  display: { type: ssd1306, sda: 16, scl: 17, note: "128 × 64, at address 0x3c" }
  button: { type: button, pin: 15 }
