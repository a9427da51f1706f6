// node tank.ts: forecasts a tank's level, and detects a pump that draws too much current for its flow.
import { crossing, forecast, isolationForest } from "tardigrade/insight";

const litres = Array.from({ length: 96 }, (_, hour) => 900 - 5 * hour + 20 * Math.sin((hour * Math.PI) / 12));
const ahead = await forecast(litres, { season: 24, horizon: 120 });
const { steps = Number.NaN } = crossing(ahead, { below: 100 });
console.log(`Refill in ${Math.round(steps / 24)} days.`);

const usual = Array.from({ length: 500 }, (_, at) => [at % 50, 1 + (at % 50) / 25 + (at % 7) / 50]);
const pump = isolationForest(usual);
console.log(pump.isOdd([25, 2]), pump.isOdd([2, 4]));
