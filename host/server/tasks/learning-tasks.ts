/** What the thread of learning.ts runs. */

import { forecastBy } from "../../insight/forecast/forecast.ts";
import { modelsOf } from "../../insight/forecast/models.ts";
import { oddOnes as oddOnesBy } from "../../insight/outliers/odd-ones.ts";
import { loadForecastLibraries } from "../../io/models/forecast-libraries.ts";
import type { Learning } from "../../model/service/insight.ts";

export const forecast: Learning["forecast"] = async ({ values, ...options }) =>
  forecastBy(modelsOf(await loadForecastLibraries()), values, options);

export const oddOnes: Learning["oddOnes"] = async ({ learnt, asked }) => oddOnesBy(learnt, asked);
