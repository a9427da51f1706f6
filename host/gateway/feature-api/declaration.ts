/**
 * What a feature declares in its index.ts: its operations, its sections of tardigrade.yaml and its metrics.
 * The command line and the proxy load these declarations without running a gateway, so a declaration imports
 * no implementation, except dynamically in `load` and `start`. docs/internals/add-a-feature.md has an example.
 */

import type { Static, TObject, TSchema } from "typebox";
import type { NamedTopics } from "../../access/named-topic.ts";
import type { Store } from "../../cluster/records/store.ts";
import type { Core } from "../../core/core.ts";
import type { MetricRow } from "../../io/metric-rows.ts";
import type { Clock, Disk, Logger, Random } from "../../io/seams.ts";
import type { Path } from "../../io/yaml/path.ts";
import type { DeclaredOperation } from "../../model/operations/operation.ts";
import type { GatewayService } from "../../model/service/service.ts";
import type { Claim } from "./claims.ts";
import type { GatewayHost, OpenFeature } from "./feature.ts";

/** A top-level section of tardigrade.yaml. */
export interface Section<Schema extends TSchema = TSchema> {
  /** Has the defaults and the descriptions. Wrap it in Type.Optional() if the section may be absent. */
  readonly schema: Schema;
  /** A change applies while the gateway runs. Otherwise the gateway restarts for it. */
  readonly isLive?: boolean;
  /** These keys apply while the gateway runs, although the rest of the section does not. */
  readonly liveKeys?: readonly string[];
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

/** What `start` gets. */
export interface StartParts<Settings> {
  readonly site: string;
  /** Returns the feature's sections as they are now. A live section changes between two calls. */
  readonly settings: () => Settings;
  /** The durable records that the site's nodes share, or undefined for a gateway that runs alone. */
  readonly store: Store | undefined;
  /** This node's name, in a site that replicates its logs. */
  readonly node: string | undefined;
  /** Returns the topics that a message names, if it is a discovery message that this gateway reads. */
  readonly namedTopics: NamedTopics;
  readonly core: Core;
  readonly clock: Clock;
  readonly disk: Disk;
  readonly random: Random;
  readonly logger: Logger;
  /** These run in their order after the gateway has closed, or when its start fails. */
  readonly closers: (() => unknown)[];
}

export interface DeclaredFeature<Machine = never, Started = unknown, Open = unknown> {
  readonly operations: readonly DeclaredOperation[];
  readonly sections: Sections;
  readonly metrics: readonly MetricRow[];
  /** Loads a feature that every gateway has, also one that `openGateway()` opens without a configuration. */
  readonly load?: () => Promise<Open>;
  /** That feature opens after those that a program or the configuration has added, and closes before them. */
  readonly opensLast?: boolean;
  /**
   * Runs when a gateway starts from its configuration. It returns a feature, or options for the gateway such as a
   * source of devices, or undefined if the configuration turns it off. The type of `machine` states what it needs
   * of the node's files, threads and ports.
   */
  readonly start?: (parts: StartParts<object>, machine: Machine) => Promise<Started>;
}

type TypesOf<Rows extends readonly DeclaredOperation[]> = NonNullable<Rows[number]["types"]>;

/** The gateway's own service is always there. Operations on any other need a `start` that provides it. */
type Provides<Service, Started> = [Service] extends [never]
  ? unknown
  : GatewayService extends Service
    ? { readonly start?: undefined } | { readonly load: unknown }
    : [Started] extends [Serving<Service> | { readonly feature: Serving<Service> } | undefined]
      ? { readonly start: unknown }
      : { readonly startMustReturn: Serving<Service> };

/** Declares a feature. The compiler checks its operations against its service, and `start` against its sections. */
export function declareFeature<
  Rows extends readonly DeclaredOperation[] = readonly [],
  S extends Sections = Record<never, never>,
  Machine = unknown,
  Started = undefined,
  Open = never,
>(
  feature: {
    readonly operations?: Rows;
    readonly sections?: S;
    readonly metrics?: readonly MetricRow[];
    readonly load?: () => Promise<Open>;
    readonly opensLast?: boolean;
    readonly start?: (
      parts: StartParts<Static<TObject<SchemasOf<NoInfer<S>>>>>,
      machine: Machine,
    ) => Promise<Started>;
  } & NoInfer<Provides<TypesOf<Rows>["service"], Started>>,
): DeclaredFeature<Machine, Started, Open> & {
  readonly types?: { readonly operation: TypesOf<Rows>; readonly schemas: SchemasOf<S> };
} {
  // The server calls each `start` with a configuration that has been checked against its sections.
  return { operations: [], sections: {}, metrics: [], ...(feature as object) };
}
