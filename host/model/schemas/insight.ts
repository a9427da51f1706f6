/** The schemas of what the site knows about itself. */
import { Type } from "typebox";
import { Count, oneOf, TimeMs } from "../operations/schema-parts.ts";
import { CHANGE_KINDS, PART_STATES } from "../service/insight.ts";

const Text = Type.String();

const Figure = Type.Number();

const Texts = Type.Array(Text);

const Figures = Type.Array(Figure);

const Maybe = Type.Optional(Figure);

export const Topology = Type.Object({
  parts: Type.Array(Type.Object({ id: Text, state: oneOf(PART_STATES), needs: Texts })),
  changes: Type.Array(
    Type.Object({
      timeMs: TimeMs("When it happened"),
      kind: oneOf(CHANGE_KINDS),
      what: Text,
      setting: Type.Optional(Type.Object({ key: Text, value: Figure })),
      parts: Texts,
      count: Count,
    }),
  ),
});

export const Cause = Type.Object({ part: Text, cause: Text, share: Figure, evidence: Text, disproof: Text });

export const Outlook = Type.Object({
  part: Text,
  metric: Text,
  unit: Text,
  verdict: Text,
  method: Type.Optional(Text),
  limit: Maybe,
  inMs: Maybe,
  earliestMs: Maybe,
  latestMs: Maybe,
  chart: Type.Optional(
    Type.Object({
      nowMs: TimeMs("Time at which the measured values end and the forecast begins"),
      stepMs: Figure,
      past: Figures,
      values: Figures,
      low: Figures,
      high: Figures,
    }),
  ),
});

export const OddGroup = Type.Object({
  group: Text,
  devices: Count,
  metrics: Texts,
  learnt: Count,
  odd: Type.Array(Type.Object({ device: Text, oddity: Figure, why: Text })),
});

const Setting = Type.Union([Figure, Text, Type.Boolean()]);

export const Tuning = Type.Object({
  device: Text,
  setting: Text,
  min: Maybe,
  max: Maybe,
  choices: Type.Optional(Type.Array(Setting)),
  metric: Text,
  better: Text,
  readings: Count,
  state: Text,
  isOfGateway: Type.Optional(Type.Boolean()),
  storeMsMax: Maybe,
  trials: Type.Array(
    Type.Object({
      timeMs: TimeMs("When the trial ended"),
      knob: Text,
      from: Setting,
      to: Setting,
      isKept: Type.Boolean(),
      why: Text,
    }),
  ),
});
