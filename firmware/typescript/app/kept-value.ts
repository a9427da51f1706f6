/** Loads a setting or a saved state by the rule of versions.ts, and converts it for the flash. */
import { wasConverted } from "../library/primitives";
import { countUnfit, waitForValue } from "./first-start.ts";
import { digestOfPlain, findAnywhere, findSetting, findTotal, foundValue, storedFor } from "./saved-value.ts";
import { Scale } from "./scale.ts";
import type { Plain, ShadowEntry } from "./shadow-entry.ts";
import {
  announceSaved,
  announceText,
  HAS_CHECK,
  hasCopy,
  isNotTakenOver,
  isOnTrial,
  noteTakenOver,
  refuseSaved,
} from "./versions.ts";

export class KeptValue {
  /** The value is the one that somebody has chosen last, and neither a default nor a fallback. */
  isKept = false;
  /** The value comes from a former name or from the copy for a rollback, so its own entry must be written. */
  needsWrite = false;
  private readonly scale: Scale | undefined;
  private formerDigest = 0;
  private isRefused = false;
  /** The loads wait until somebody sets it. */
  private isAwaited = false;

  constructor(
    private readonly entry: ShadowEntry,
    private readonly initial: Plain,
  ) {
    const { name, options } = entry;
    announceSaved(name, options);
    if (entry.hasOwnRule()) announceText(HAS_CHECK, name);
    const unit = options?.unit;
    const wasUnit =
      options?.wasNamed === undefined || options.wasNamed === name ? options?.wasUnit : undefined;
    this.scale = unit === undefined ? undefined : new Scale(name, unit, +initial).open(true, wasUnit);
    // This also tells the gateway that the app checks its values.
    isOnTrial();
  }

  toFlash(value: Plain): Plain {
    const { scale } = this;
    return scale !== undefined && typeof value === "number" ? scale.toFlash(value) : value;
  }

  /** Call it when the value is in flash. */
  written(): void {
    this.scale?.written();
    if (this.isAwaited) countUnfit(-1);
    this.isAwaited = false;
    if (this.formerDigest !== 0) noteTakenOver(this.entry.name, this.formerDigest);
  }

  load(): Plain {
    const { entry } = this;
    const stored = storedFor(entry.options?.wasStoredAs);
    const wasNamed = entry.options?.wasNamed;
    const former = wasNamed === undefined ? undefined : this.takeOver(wasNamed);
    if (former !== undefined) return former;
    const isFound = findSetting(entry.name, false);
    if (!isFound && Number.isNaN(stored)) return this.isRefused ? this.givenUp() : this.initial;
    const saved = isFound ? this.found() : typeof this.initial === "boolean" ? stored !== 0 : stored;
    const digest = isFound ? digestOfPlain() : stored || Infinity;
    const value = this.fitted(saved);
    this.isKept = isFound && value !== undefined;
    if (value !== undefined) return value;
    refuseSaved(entry.name, digest);
    if (!hasCopy(entry.name)) return this.givenUp();
    // The release that has saved this value was rolled back.
    this.needsWrite = true;
    return (findSetting(entry.name, true) ? this.fitted(this.found()) : undefined) ?? this.initial;
  }

  private givenUp(): Plain {
    this.isAwaited = waitForValue();
    return this.initial;
  }

  /** Returns undefined for another type, unless the app can migrate that. */
  private found(): Plain | undefined {
    return foundValue(this.initial, this.entry.options?.migrate !== undefined);
  }

  private fitted(saved: Plain | undefined): Plain | undefined {
    const { scale, entry } = this;
    if (saved === undefined) return undefined;
    if (typeof saved !== "number") return this.fits(saved) ? saved : this.migrated(saved);
    const value = scale === undefined ? saved : scale.setting(saved);
    // Without a unit, the app would take the flash's number for the one that people have seen.
    if (scale === undefined ? isOnTrial() && wasConverted(entry.name) : scale.isForeign) return undefined;
    return this.fits(value) ? value : this.migrated(value);
  }

  private takeOver(wasNamed: string): Plain | undefined {
    const { name, options } = this.entry;
    const isRenamed = wasNamed !== name;
    const mayBeTotal = isRenamed && options?.wasStoredAs !== false;
    if (!findAnywhere(wasNamed, isRenamed) && !(mayBeTotal && findTotal(wasNamed))) return undefined;
    const saved = this.found();
    const digest = digestOfPlain();
    if (!isNotTakenOver(name, digest)) return undefined;
    const unit = options?.unit;
    const scale =
      unit === undefined ? undefined : new Scale(wasNamed, unit, +this.initial).open(false, options?.wasUnit);
    const given = scale !== undefined && typeof saved === "number" ? scale.setting(saved) : saved;
    const isClear = scale === undefined ? !wasConverted(wasNamed) : !scale.isForeign;
    let value: Plain | undefined;
    if (given !== undefined && options?.migrate !== undefined) value = this.migrated(given);
    else if (given !== undefined && isClear && this.fits(given)) value = given;
    if (value === undefined) {
      refuseSaved(name, digest);
      this.isRefused = true;
      return undefined;
    }
    this.formerDigest = digest;
    this.needsWrite = true;
    this.isKept = true;
    return value;
  }

  private migrated(saved: Plain): Plain | undefined {
    const value = this.entry.options?.migrate?.(saved as never) as Plain | undefined;
    return value !== undefined && this.fits(value) ? value : undefined;
  }

  private fits(value: Plain): boolean {
    return typeof value === typeof this.initial && this.entry.accepts(value);
  }
}
