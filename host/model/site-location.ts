/** Where a site is, for sunrise and sunset. */

/** Both are in degrees. North and east are positive. */
export interface SiteLocation {
  readonly latitude: number;
  readonly longitude: number;
}
