/**
 * A light of WS2812: it fades to what a command asks for, a click switches it, and after a power cut it comes
 * back as it was. Wiring: wiring.svg.
 */
import {
  ARGUMENT,
  Args,
  commandArgument,
  commandText,
  every,
  Fade,
  metric,
  onCommand,
  sendBatch,
  stored,
  Text,
} from "tardigrade/firmware";
import { Button } from "tardigrade/firmware/drivers/button";
import { Ws2812 } from "tardigrade/firmware/drivers/ws2812";

const FADE_MS: u32 = 400;
const WARM: i32 = 0xff9329;

const strip = new Ws2812(22, 12);
const button = new Button(15);

const color = stored("color", WARM);
const percent = stored("percent", 0);
const brightness = metric("brightness", "%");
const name = new Text(8);
const fade = new Fade();

/** The eye sees the root of what shines. */
function shine(seen: f64): void {
  strip.fill(u32(color.value), u32(Math.ceil((seen * seen * 255) / 10_000)));
  strip.show();
}

/** 0xRRGGBB of `warm`, `white` or `#rrggbb`; -1 for others. */
function colorOf(text: Text): i32 {
  if (text.equals("warm")) return WARM;
  if (text.equals("white")) return 0xffffff;
  if (text.length != 7 || text.at(0) != "#".charCodeAt(0)) return -1;
  let value = 0;
  for (let at = 1; at < 7; at += 1) {
    const digit = u32(text.at(at) - "0".charCodeAt(0));
    const letter = u32((text.at(at) | 0x20) - "a".charCodeAt(0));
    if (digit > 9 && letter > 5) return -1;
    value = 16 * value + (digit > 9 ? 10 + letter : digit);
  }
  return value;
}

/** `light {percent, color, seconds}`; what is left out stays. */
function light(args: Args): i32 {
  if (args.text("color", name)) {
    const wanted = colorOf(name);
    if (wanted < 0) return -ARGUMENT;
    color.set(wanted);
  }
  percent.set(args.number("percent", percent.value));
  fade.to(percent.value, u32(1000 * args.number("seconds", f64(FADE_MS) / 1000)));
  return 0;
}

export function setup(): void {
  fade.onChange(shine);
  onCommand("light", light);
  commandArgument("percent", 0, 100);
  commandArgument("seconds", 0, 3600);
  commandText("color", 7);
  button.onClick(() => {
    percent.set(percent.value > 0 ? 0 : 100);
    fade.to(percent.value, FADE_MS);
  });
  every(10_000, () => {
    brightness.record(fade.value);
    sendBatch();
    // A strip that lost its supply is dark, and cannot say so.
    shine(fade.value);
  });
  if (percent.value > 0) fade.to(percent.value, FADE_MS);
}
