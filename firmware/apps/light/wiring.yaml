parts:
  strip: { type: ws2812, pin: 22, length: 12, note: 12 pixels in white take 0.7 A. }
  button: { type: button, pin: 15 }
