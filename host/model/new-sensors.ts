/** Finds the sensors that have appeared while another of their device was missing. Each may have replaced that one. */
import type { DeviceModel, MetricModel } from "./device-model.ts";

interface Row {
  readonly model?: DeviceModel | undefined;
  readonly values: Readonly<Record<string, { readonly value: number; readonly timeMs: number }>>;
}

export interface NewSensor {
  readonly address: string;
  /** The series of a sensor that is still missing. */
  readonly metric: string;
}

export function newSensorsOf({ model, values }: Row): readonly NewSensor[] {
  const metrics = model?.metrics.filter(({ sensor }) => sensor !== undefined) ?? [];
  const isWorking = ({ name }: MetricModel): boolean => Number.isFinite(values[name]?.value);
  return metrics
    .filter(isWorking)
    .flatMap(({ sensor: address = "", mayReplace = [] }) =>
      metrics
        .filter((old) => mayReplace.includes(old.sensor ?? "") && !isWorking(old))
        .map((old) => ({ address, metric: old.name })),
    );
}
