/**
 * A light of WS2812: it fades to what a command asks for, a click switches it, and after a power cut it comes
 * back as it was. Wiring: wiring.svg.
 */
import { Button, CommandError, command, every, metric, stored } from "tardigrade/app";
import { Fade } from "tardigrade/firmware";
import { Ws2812 } from "tardigrade/firmware/drivers/ws2812";

const FADE_MS = 400;
const WARM = 0xff9329;

const strip = new Ws2812(22, 12);
const button = new Button(15);

const color = stored("color", WARM);
const percent = stored("percent", 0);
const brightness = metric("brightness", "%");
const fade = new Fade();

/** The eye sees the root of what shines. */
function shine(seen: number) {
  strip.fill(color.value, Math.ceil((seen * seen * 255) / 10_000));
  strip.show();
}

/** Returns 0xRRGGBB for `warm`, `white` or `#rrggbb`. */
function colorOf(text: string): number {
  if (text === "warm") return WARM;
  if (text === "white") return 0xffffff;
  const digits = text.slice(1);
  const isHex = [...digits].every((digit) => "0123456789abcdefABCDEF".includes(digit));
  if (text.length === 7 && text[0] === "#" && isHex) return parseInt(digits, 16);
  throw new CommandError("The color must be warm, white or #rrggbb.");
}

export function setup() {
  fade.onChange(shine);
  command(
    "light",
    {
      percent: { type: "number", min: 0, max: 100, isOptional: true },
      seconds: { type: "number", min: 0, max: 3600, default: FADE_MS / 1000 },
      color: { type: "string", maxBytes: 7, isOptional: true },
    },
    (wanted) => {
      if (wanted.color !== undefined) color.set(colorOf(wanted.color));
      if (wanted.percent !== undefined) percent.set(wanted.percent);
      fade.to(percent.value, 1000 * wanted.seconds);
    },
  );
  button.onClick(() => {
    percent.set(percent.value > 0 ? 0 : 100);
    fade.to(percent.value, FADE_MS);
  });
  every(10_000, () => {
    brightness.record(fade.value);
    // A strip that lost its supply is dark, and cannot say so.
    shine(fade.value);
  });
  if (percent.value > 0) fade.to(percent.value, FADE_MS);
}
