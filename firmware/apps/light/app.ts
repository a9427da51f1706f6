/**
 * A light of WS2812: it fades to what a command asks for, a click switches it, and after a power cut it comes
 * back as it was. Wiring: wiring.svg.
 */
import {
  ARGUMENT,
  type Args,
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

const FADE_MS = 400;
const WARM = 0xff9329;

const strip = new Ws2812(22, 12);
const button = new Button(15);

const color = stored("color", WARM);
const percent = stored("percent", 0);
const brightness = metric("brightness", "%");
const name = new Text(8);
const fade = new Fade();

/** The eye sees the root of what shines. */
function shine(seen: number) {
  strip.fill(color.value, Math.ceil((seen * seen * 255) / 10_000));
  strip.show();
}

/** Returns 0xRRGGBB for `warm`, `white` or `#rrggbb`. */
function colorOf(text: string): number | undefined {
  if (text === "warm") return WARM;
  if (text === "white") return 0xffffff;
  const digits = text.slice(1);
  const isHex = [...digits].every((digit) => "0123456789abcdefABCDEF".includes(digit));
  return text.length === 7 && text[0] === "#" && isHex ? parseInt(digits, 16) : undefined;
}

/** `light {percent, color, seconds}`; what is left out stays. */
function light(args: Args): number {
  if (args.text("color", name)) {
    const wanted = colorOf(name.toString());
    if (wanted === undefined) return -ARGUMENT;
    color.set(wanted);
  }
  percent.set(args.number("percent", percent.value));
  fade.to(percent.value, 1000 * args.number("seconds", FADE_MS / 1000));
  return 0;
}

export function setup() {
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
