import { station } from "../station.ts";

export function setup(): void {
  station();
}
