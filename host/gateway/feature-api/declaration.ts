/**
 * What a feature declares in its index.ts: its operations, its sections of tardigrade.yaml and its metrics.
 * The command line and the proxy load these declarations without running a gateway, so a declaration imports
 * no implementation, except dynamically in `start`. docs/internals/add-a-feature.md has an example.
 */

import type { Static, TObject, TSchema } from "typebox";
import type { MetricRow } from "../../io/metric-rows.ts";
import type { Path } from "../../io/yaml/path.ts";
import type { DeclaredOperation } from "../../model/operations/operation.ts";
import type { GatewayService } from "../../model/service/service.ts";
import type { Claim } from "./claims.ts";
import type { Feature, GatewayHost, OpenFeature } from "./feature.ts";
import type { Additions, StartParts } from "./start-parts.ts";

/** A top-level section of tardigrade.yaml. */
export interface Section<Schema extends TSchema = TSchema> {
  /** Has the defaults and the descriptions. Wrap it in Type.Optional() if the section may be absent. */
  readonly schema: Schema;
  /** A change applies while the gateway runs. Otherwise the gateway restarts for it. */
  readonly isLive?: boolean;
  /** Each node of a site has its own value for these keys, such as "modbus.serial". */
  readonly nodeKeys?: readonly string[];
  /**
   * Reports what the schema cannot express. It is not called for an absent section. `taken` has the ports and
   * devices of the sections that were checked before.
   */
  check?(
    value: Static<Schema>,
    problem: (path: Path, message: string) => void,
    taken: readonly Claim[],
  ): void;
  /** Returns the ports and device ids that the section of a device source uses. */
  claims?(value: Static<Schema>): readonly Claim[];
}

/** Declares a section. It exists so that `check` knows the type of its value. */
export function configSection<Schema extends TSchema>(section: Section<Schema>): Section<Schema> {
  return section;
}

type Sections = Readonly<Record<string, Section>>;
export type SchemasOf<S extends Sections> = { -readonly [Key in keyof S]: S[Key]["schema"] };

/** A feature whose operations' handlers get `service`. */
export type Serving<Service> = (host: GatewayHost) => Served<Service> | Promise<Served<Service>>;
type Served<Service> = OpenFeature & { readonly service: Service };

export interface DeclaredFeature {
  readonly operations: readonly DeclaredOperation[];
  readonly sections: Sections;
  readonly metrics: readonly MetricRow[];
  /** Its operations use the gateway's own service, although it has a `start`. */
  readonly isBuiltIn?: boolean;
  start?(parts: StartParts<object>): Promise<Feature | Additions | undefined>;
}

type TypesOf<Rows extends readonly DeclaredOperation[]> = NonNullable<Rows[number]["types"]>;

/** Operations on the gateway's own service need no `start`. Those on another need one that provides it. */
type Start<Service, Settings> = [Service] extends [never]
  ? { start?(parts: StartParts<Settings>): Promise<Feature | Additions | undefined> }
  : GatewayService extends Service
    ?
        | { readonly start?: undefined }
        | { readonly isBuiltIn: true; start(parts: StartParts<Settings>): Promise<Additions | undefined> }
    : {
        start(
          parts: StartParts<Settings>,
        ): Promise<Serving<Service> | (Additions & { readonly feature: Serving<Service> }) | undefined>;
      };

/**
 * Declares a feature. `start` runs when a gateway starts from its configuration. It loads and returns the
 * feature, or other additions such as a source of devices, or undefined if the feature is turned off. A
 * feature that `openGateway()` needs even without a configuration is listed in core-features.ts, and its
 * `start` supplies only its options.
 */
export function declareFeature<
  Rows extends readonly DeclaredOperation[] = readonly [],
  S extends Sections = Record<never, never>,
>(
  feature: {
    readonly operations?: Rows;
    readonly sections?: S;
    readonly metrics?: readonly MetricRow[];
  } & NoInfer<Start<TypesOf<Rows>["service"], Static<TObject<SchemasOf<S>>>>>,
): DeclaredFeature & {
  readonly types?: { readonly operation: TypesOf<Rows>; readonly schemas: SchemasOf<S> };
} {
  // The server calls each `start` with a configuration that has been checked against its sections.
  return { operations: [], sections: {}, metrics: [], ...(feature as Partial<DeclaredFeature>) };
}
