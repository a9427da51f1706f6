/** What forecasts are chosen from. */
import type { ForecastLibraries } from "../../io/models/forecast-libraries.ts";
import { deviation, mean } from "../numbers.ts";
import { arima } from "./arima.ts";
import { lstm } from "./lstm.ts";
import type { Model, Models } from "./model.ts";

const DAY_S = 86_400;
const FOURIER_MAX = 4;

const steps = (horizon: number): number[] => Array.from({ length: horizon }, (_, at) => at);

export const seasonalNaive: Model = (values, season, horizon) =>
  steps(horizon).map((at) => values.at((at % season) - season) ?? (values.at(-1) as number));

/** On from the last value, as fast as over all of them. */
const drift: Model = (values, _, horizon) => {
  const [first, last] = [values[0] as number, values.at(-1) as number];
  return steps(horizon).map((at) => last + ((at + 1) * (last - first)) / (values.length - 1));
};

export function modelsOf({ AutoEts, Mstl, Prophet, optimizer }: ForecastLibraries): Models {
  const ets: Model = (values, season, horizon) => {
    using model = season > 1 && values.length > 2 * season ? Mstl.ets([season]) : new AutoEts(1, "ZZN");
    model.fit([...values]);
    return model.predict(horizon).point;
  };
  // A step is a day to it, whatever it is to the caller.
  const prophetBy =
    (algorithm: "lbfgs" | "newton"): Model =>
    (values, season, horizon) => {
      const off = { type: "manual", enabled: false } as const;
      const calendar = { yearlySeasonality: off, weeklySeasonality: off, dailySeasonality: off };
      // With its 25 in a short series the optimiser traps.
      const nChangepoints = Math.min(25, Math.floor(values.length / 4));
      using model = new Prophet({
        optimizer: optimizer as never,
        nChangepoints,
        uncertaintySamples: 0,
        ...calendar,
      });
      const fourierOrder = Math.min(FOURIER_MAX, Math.floor(season / 2));
      if (season > 1 && values.length >= 2 * season)
        model.addSeasonality("season", { period: season, fourierOrder });
      model.fit({ ds: values.map((_, at) => at * DAY_S), y: [...values] }, { seed: 1, algorithm });
      return model.predict({ ds: steps(horizon).map((at) => (values.length + at) * DAY_S) }).yhat.point;
    };
  // As Prophet itself falls back.
  const prophet: Model = (...job) => {
    try {
      return prophetBy("lbfgs")(...job);
    } catch {
      return prophetBy("newton")(...job);
    }
  };
  return {
    ...{ "seasonal naive": seasonalNaive, drift },
    ...{ ETS: scaled(ets), ARIMA: scaled(arima), Prophet: scaled(prophet), LSTM: lstm },
  };
}

/** Optimisers lose their way among bytes of a disk, and in what never changes. */
function scaled(model: Model): Model {
  return (values, season, horizon) => {
    const [middle, scale] = [mean(values), deviation(values)];
    if (scale === 0) return steps(horizon).map(() => middle);
    const told = model(
      values.map((value) => (value - middle) / scale),
      season,
      horizon,
    );
    return Array.from(told, (value) => middle + value * scale);
  };
}
