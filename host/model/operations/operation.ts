/**
 * An operation is something that a user can ask of a gateway. It is declared once, as a row in its feature's
 * operations.ts. The HTTP route, the MQTT request, their validation, the role check, the audit, OpenAPI, the
 * command line's typed client and the reference pages all come from that row.
 */
import type { Static, TObject, TProperties, TSchema } from "typebox";
import type { Clock } from "../../io/seams.ts";
import type { GroupRun } from "../service/groups.ts";
import type { GatewayService } from "../service/service.ts";
import type { AtOwner, Call, Limited } from "./call.ts";

/** How an operation appears in the HTTP API. */
export interface Route<Input, Output, Fields extends TProperties> {
  readonly method: "GET" | "POST" | "PATCH" | "DELETE";
  /**
   * A part such as `:tag` is the input's field of that name, and `/api/devices/:id` is the field `device`.
   * The other fields are in the query of GET and DELETE, and in the JSON body of POST and PATCH.
   */
  readonly path: string;
  /** The operationId of OpenAPI. Generated clients use it as a name, so it must never change. */
  readonly id: string;
  /** Describes the route, if it does more than the operation's summary says. */
  readonly summary?: string;
  /** Fields that HTTP adds to the input, or has in another form, such as a time in ISO 8601. */
  readonly fields?: Fields;
  /** Those of `fields` that are request headers. */
  readonly headers?: readonly NoInfer<keyof Fields & string>[];
  /** Fields of the input that the route does not have. */
  readonly without?: readonly NoInfer<keyof Input & string>[];
  /** Further rules for the body as a whole. */
  readonly body?: { readonly description?: string; readonly minProperties?: number };
  /** Makes the input from the route's fields, if they differ from it. */
  toInput?(
    fields: NoInfer<Omit<Input, keyof Fields> & Static<TObject<Fields>>>,
    context: { readonly clock: Clock },
  ): NoInfer<Input>;
  /** Throws if HTTP refuses a request that MQTT answers. It is skipped if another node answers. */
  check?(input: NoInfer<Input>, service: GatewayService): void;
  /** The response's schema, if it is not the operation's output. */
  readonly response?: TSchema;
  /** Makes that response from the output. */
  toResponse?(output: Output, request: NoInfer<Input>, fields: NoInfer<Static<TObject<Fields>>>): unknown;
  /** Returns the version that the response's ETag header carries. */
  etag?(output: Output): number;
}

/** How an operation appears on `bridge/request/<verb>`. */
export interface Request<Verb extends string, Input> {
  /** Two operations may share a verb if one of them is for a group. A request with `tag` goes to that one. */
  readonly verb: Verb;
  /** The output's field that becomes the response's `data`. The other fields then stand beside `data`. */
  readonly data?: string;
  /** Adjusts the input, where MQTT has limits of its own. */
  limit?(input: NoInfer<Input>): NoInfer<Input>;
}

export interface Operation<
  Service = never,
  Input = Readonly<Record<string, unknown>>,
  Output = unknown,
  Verb extends string = string,
  Fields extends TProperties = TProperties,
  InputSchema = TObject,
  OutputSchema = TSchema,
> {
  /** One sentence without a full stop, for OpenAPI and the reference. */
  readonly summary: string;
  /**
   * A viewer's operations only read. The others change something, and are written to the audit log. An
   * admin's operation cannot be asked for through the uplink.
   */
  readonly role: "viewer" | "operator" | "admin";
  /** Without this, the operation is refused to a log-in that is limited to tags. */
  readonly limited?: Limited;
  readonly input: InputSchema;
  readonly output: OutputSchema;
  readonly http?: Route<Input, NoInfer<Output>, Fields>;
  readonly mqtt: Request<Verb, Input>;
  readonly atOwner?: AtOwner<NoInfer<Input>>;
  /** The handler returns a GroupRun, and the caller is told how far it is while the devices answer. */
  readonly isForGroup?: boolean;
  /** The operation is a step of another one, which is in the audit log in its place. */
  readonly isStep?: boolean;
  /** Returns the outcome for the audit log, if an operation that did not throw can still have failed. */
  outcome?(output: NoInfer<Output>): string;
  handle(input: Input, call: Call<Service>): Output | Promise<Output>;
}

export interface OperationTypes {
  readonly service: unknown;
  readonly verb: string;
  readonly input: unknown;
  readonly output: unknown;
}

export interface DeclaredOperation<Types extends OperationTypes = OperationTypes> extends Operation<unknown> {
  /** This has no value. The typed client and declareFeature() read its type. */
  readonly types?: Types;
}

/** An operation in the gateway's table. */
export interface ListedOperation extends Operation<unknown> {
  /** The feature whose service the handler takes, or undefined if it takes the gateway's. */
  readonly feature: string | undefined;
}

export type OperationTable = readonly ListedOperation[];

/** Returns the MQTT verbs of these operations, in alphabetical order. */
export function verbsOf(table: OperationTable): readonly string[] {
  return [...new Set(table.map(({ mqtt }) => mqtt.verb))].sort();
}

/** The values that JSON writes as a `T`. It leaves out a field that is undefined. */
export type AsJson<T> = T extends readonly (infer Item)[]
  ? readonly AsJson<Item>[]
  : T extends object
    ? {
        readonly [Key in keyof T]:
          | AsJson<T[Key]>
          | (object extends Pick<T, Key> ? undefined : string extends Key ? undefined : never);
      }
    : T;

/**
 * Returns the function that declares operations whose handlers take this service. The compiler then checks
 * each handler against the schemas of its input and its output.
 */
export function operationsOn<Service>() {
  return <
    InputSchema extends TObject,
    OutputSchema extends TSchema,
    Output extends AsJson<Static<OutputSchema>> | GroupRun,
    const Verb extends string,
    Fields extends TProperties = Record<never, never>,
  >(
    row: Operation<Service, NoInfer<Static<InputSchema>>, Output, Verb, Fields, InputSchema, OutputSchema>,
  ): DeclaredOperation<{
    service: Service;
    verb: Verb;
    input: Static<InputSchema>;
    output: Output;
  }> =>
    // Whoever calls the handler has checked the input against the schema, so the table can forget the types.
    row as object as Operation<unknown>;
}

/** Declares an operation of a feature that every gateway has. */
export const operation = operationsOn<GatewayService>();
