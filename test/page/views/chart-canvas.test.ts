// @module-tag own-process
/** What a chart draws on its canvas. */
import "../../support/page/window.ts";
import { describe, expect, test } from "vitest";
import { type Mark, openChart } from "../../../host/ui/graph/chart.ts";
import type { Columns } from "../../../host/ui/series.ts";
import { calls, drag, labels, point, shapes } from "../../support/page/canvas.ts";
import { all, find, observe } from "../../support/page/screen.ts";
import { times } from "../../support/page/view.ts";
import {
  DAY,
  darkTheme,
  document,
  drawn,
  HOUR,
  MINUTE,
  NOW_MS,
  observers,
  pass,
  root,
  SECOND,
} from "../../support/page/window.ts";

describe("the canvas", () => {
  type Line = readonly (number | null)[];
  /** Spreads each line's values evenly over the span, with a band of `spread` on each side. */
  async function draw({
    units = ["V"],
    lines = [[1, 2]] as Line[],
    marks = [] as Mark[],
    spanMs = HOUR,
    spread = 0,
    size = {},
  }) {
    const box = Object.assign(root.appendChild(document.createElement("div")), size);
    const heard: unknown[] = [];
    const chart = openChart(Object(box), {
      units,
      onZoom: (span) => heard.push(span),
      onPoint: (ms) => heard.push(ms),
    });
    const shifted = (line: Line, by: number) => line.map((value) => (value === null ? null : value + by));
    chart.set({
      span: { fromMs: NOW_MS, toMs: NOW_MS + spanMs },
      lines: lines.map((line) => [
        line.map((_, at) => NOW_MS + (at * spanMs) / (line.length - 1)),
        [...line],
        shifted(line, -spread),
        shifted(line, spread),
      ]),
      marks,
    });
    await pass();
    const { left, top, width, height } = find(".u-over").style;
    // The screen has two dots for each pixel.
    const [x = 0, y = 0, w = 0, h = 0] = [left, top, width, height].map(
      (px) => 2 * Number.parseFloat(String(px)),
    );
    const close = (): void => {
      chart.destroy();
      expect([box.childNodes, observers.size, darkTheme.onchange]).toEqual([[], 0, null]);
      box.remove();
    };
    return { box, heard, x, y, w, h, [Symbol.dispose]: close };
  }

  test.each([
    [2 * SECOND, ["12:00:00.0", "12:00:01.0", "12:00:02.0"]],
    [8 * SECOND, ["12:00:00", "12:00:01"]],
    [8 * MINUTE, ["12:00", "12:01"]],
    [DAY, ["12:00", "Mar 2", "03:00"]],
    [8 * DAY, ["Mar 2", "Mar 3"]],
    [240 * DAY, ["Apr 2026", "May 2026"]],
  ])("labels a span of %i ms with %j", async (spanMs, some) => {
    using _chart = await draw({ spanMs });
    expect(labels()).toEqual(expect.arrayContaining(some));
  });

  test.each([
    [
      [0, 0],
      ["-1.0 V", "-0.5 V", "0.0 V", "0.5 V", "1.0 V"],
    ],
    [
      [0, 4],
      ["0 V", "1 V", "2 V", "3 V", "4 V"],
    ],
    [
      [-4, 0],
      ["-4 V", "-3 V", "-2 V", "-1 V", "0 V"],
    ],
    [
      [0, 0.000_004],
      ["0.000000 V", "0.000001 V", "0.000002 V", "0.000003 V", "0.000004 V"],
    ],
    [[null, null], []],
  ])("gives the values %j an axis whose ticks have the same decimals", async (line, ticks) => {
    using _chart = await draw({ lines: [line] });
    expect(labels().filter((text) => String(text).endsWith("V"))).toEqual(ticks);
  });

  test("puts an axis for each unit on alternate sides, as far as there is room", async () => {
    const units = ["V", "V", "A", "W"];
    const sides = () =>
      Object.fromEntries(
        calls("fillText")
          .filter(({ args }) => / [VAW]$/.test(String(args[0])))
          .map(({ args: [text, x] }) => [String(text).at(-1), Number(x) < 280 ? "left" : "right"]),
      );
    const lines = times(4, () => [0, 4]);
    for (const [clientWidth, expected] of [
      [420, { V: "left", A: "right", W: "left" }],
      [419, { V: "left", A: "right" }],
      [100, { V: "left" }],
    ] as const) {
      using _chart = await draw({ units, lines, size: { clientWidth } });
      expect(sides()).toEqual(expected);
    }
  });

  test("makes an axis as wide as its labels, and follows the size of its box and the theme", async () => {
    using chart = await draw({ lines: [[0, 4]] });
    // "4 V" has 21 pixels, and the time axis takes 30.
    expect([chart.x, chart.y + chart.h]).toEqual([2 * (21 + 8), 2 * (300 - 30)]);
    expect(all(".u-legend, .u-cursor-y, .u-cursor-pt")).toEqual([]);
    chart.box.clientHeight = 199;
    await observe("ResizeObserver", []);
    expect(find(".u-wrap").style.height).toBe("199px");
    drawn.length = 0;
    darkTheme.onchange?.();
    await pass();
    expect(labels()).toContain("4 V");
  });

  test("draws each line in its colour, in a band between its extremes", async () => {
    using chart = await draw({
      units: ["V", "V"],
      lines: [
        [1, 1],
        [3, 3],
      ],
      spread: 1,
    });
    const heights = (steps: number[][]) => [...new Set(steps.map((step) => step[2]))];
    const [low] = heights(shapes("stroke", "rgb(--series-0, 1)"));
    const [high] = heights(shapes("stroke", "rgb(--series-1, 1)"));
    expect(Number(low)).toBeGreaterThan(Number(high));
    // The first band's upper edge, at 2, is midway between the lines.
    const edge = heights(shapes("fill", "rgb(--series-0, 0.16)"));
    expect(edge[0]).toBeCloseTo((Number(low) + Number(high)) / 2, -0.5);
    expect(heights(shapes("fill", "rgb(--series-1, 0.16)"))[0]).toBeLessThan(Number(high));
    // Only the first axis has a grid, and no axis has tick marks.
    const grid = calls("moveTo").map(({ args }) => args[0]);
    expect(grid).toEqual(times(5, () => chart.x));
  });

  test("keeps a line's gap open while another line has readings", async () => {
    const box = root.appendChild(document.createElement("div"));
    const chart = openChart(Object(box), { units: ["V", "V"], onZoom() {}, onPoint() {} });
    const lineOf = (minutes: number[], values: (number | null)[]): Columns => [
      minutes.map((minute) => NOW_MS + minute * MINUTE),
      values,
      values,
      values,
    ];
    const everyMinute = times(11, (at) => at);
    chart.set({
      span: { fromMs: NOW_MS, toMs: NOW_MS + 10 * MINUTE },
      lines: [lineOf([0, 1, 5, 9, 10], [1, 1, null, 1, 1]), lineOf(everyMinute, everyMinute)],
      marks: [],
    });
    await pass();
    // The line is drawn through a mask, which has a rectangle on each side of a gap.
    const masks = calls("clip").map(({ args }) => Object(args[0]).steps ?? []);
    const [[, , , leftPx], [, rightPx]] = masks.find((steps) => steps.length === 2);
    const widthPx = 2 * Number.parseFloat(String(find(".u-over").style.width));
    const startPx = 2 * Number.parseFloat(String(find(".u-over").style.left));
    expect((rightPx - startPx - leftPx) / widthPx).toBeCloseTo(0.8, 1);
    chart.destroy();
    box.remove();
  });

  test("draws a dot only for a reading between two gaps", async () => {
    using chart = await draw({ lines: [[1, null, 2, 2, null, 3, null, 2, 2]] });
    const dots = shapes("fill", "rgb(--series-0, 1)").filter(([step]) => step === "arc");
    expect(dots.map(([, x]) => Math.round((8 * (x - chart.x)) / chart.w))).toEqual([0, 5]);
  });

  test("shades an alert, flags an event, and marks only the start of a period", async () => {
    const mark = (mood: Mark["mood"], from: number, to: number) => ({
      mood,
      text: "",
      fromMs: NOW_MS + from * HOUR,
      toMs: NOW_MS + to * HOUR,
    });
    using chart = await draw({
      marks: [mark("bad", -1, 0.5), mark("warned", 0.5, 0.5), mark("good", 0.5, 2)],
    });
    const { x, y, w, h } = chart;
    const middle = x + w / 2;
    expect(shapes("fill", "rgb(--bad, 0.13)")).toEqual([["rect", x, y, w / 2, h]]);
    expect(shapes("fill", "rgb(--bad, 1)")).toEqual([["rect", x, y - 6, w / 2, 6]]);
    expect(shapes("fill", "rgb(--warn, 0.13)")).toEqual([["rect", middle, y, 4, h]]);
    expect(shapes("fill", "rgb(--warn, 1)")).toEqual([[`M${middle + 2} ${y}l-10 -16h20z`]]);
    expect(shapes("fill", "rgb(--good, 0.13)")).toEqual([["rect", middle, y, 4, h]]);
    expect(shapes("fill", "rgb(--good, 1)")).toEqual([["rect", middle, y - 6, w / 2, 6]]);
    expect(calls("save").length).toBe(calls("restore").length);
  });

  test("rings a reading by hand, and widens the axis of its line for it", async () => {
    const ring = (line: number, value: number): Mark => ({
      mood: "good",
      text: "",
      fromMs: NOW_MS,
      toMs: NOW_MS,
      reading: { line, value },
    });
    using chart = await draw({ lines: [[-8, 0]], marks: [ring(0, 8), ring(1, 99)] });
    expect(labels().filter((text) => String(text).endsWith("V"))).toEqual([
      "-10 V",
      "-5 V",
      "0 V",
      "5 V",
      "10 V",
    ]);
    const args = [chart.x, expect.closeTo(chart.y + chart.h / 10), 10, 0, 2 * Math.PI];
    expect(drawn.slice(-4).map(({ call }) => call)).toEqual(["beginPath", "arc", "stroke", "restore"]);
    expect(calls("arc")).toEqual([{ call: "arc", args, color: "rgb(--series-0, 1)" }]);
  });

  test("reports the time under the pointer, and a drag of eight pixels or more", async () => {
    using chart = await draw({});
    const pixel = 2 / chart.w;
    await drag(0, 0);
    expect(chart.heard.at(-1)).toBe(NOW_MS);
    await drag(0.25, 0.75);
    await drag(0, 7 * pixel);
    await drag(0, 8.001 * pixel);
    expect(chart.heard.filter((one) => typeof one === "object")).toEqual([
      { fromMs: NOW_MS + 15 * MINUTE, toMs: NOW_MS + 45 * MINUTE },
      { fromMs: NOW_MS, toMs: expect.any(Number) },
    ]);
    expect(find(".u-select").style).toMatchObject({ left: "0px", width: "0px" });
    await point("mouseleave", 0);
    expect(chart.heard.at(-1)).toBeUndefined();
  });
});
