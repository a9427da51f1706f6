/** The forms, tables and refusals of apps, and the time zone that their schedules follow. */
import { declareFeature } from "../../feature-api/declaration.ts";

export const appData = declareFeature({ load: async () => (await import("./app-data.ts")).appData });
