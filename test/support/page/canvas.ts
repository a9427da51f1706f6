/** What a chart has drawn on its canvas, and a pointer to move over it. */
import { find, fire } from "./screen.ts";
import { drawn } from "./window.ts";

export const calls = (name: string) => drawn.filter(({ call }) => call === name);
export const labels = () => calls("fillText").map(({ args }) => args[0]);
export const shapes = (call: string, color: string) =>
  calls(call)
    .filter((one) => one.color === color)
    .flatMap(({ args }) => Object(args[0]).steps ?? []);

export async function point(type: string, share: number): Promise<void> {
  const over = find(".u-over");
  const clientX = share * Number(over.getBoundingClientRect().width);
  await fire(over, type, { button: 0, clientX, clientY: 50, movementX: 1, movementY: 0 });
}

export async function drag(from: number, to: number): Promise<void> {
  for (const [type, share] of [
    ["mouseenter", from],
    ["mousedown", from],
    ["mousemove", to],
    ["mouseup", to],
  ] as const)
    await point(type, share);
}
