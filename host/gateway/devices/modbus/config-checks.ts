/** What the schema cannot check of the section `modbus`. Map files are checked when they are read. */
import { dotted, type Path } from "../../../io/yaml/path.ts";
import { isMapFile, type ModbusConfig } from "./config.ts";
import { type AddProblem, registersOf } from "./register-map.ts";

const RTU_UNIT_ID_MAX = 247;

/** `others` are the ports and devices of the other kinds of link. */
export function checkModbus(
  modbus: ModbusConfig,
  others: readonly { readonly port?: string; readonly device: string }[],
  add: AddProblem,
): void {
  const used = new Set(others.flatMap(({ port, device }) => [`port ${port}`, `device ${device}`]));
  const claim = (what: string, path: Path, remedy: string): void => {
    if (used.has(what)) add(path, `${dotted(path)}: the ${what} is configured twice; ${remedy}`);
    used.add(what);
  };
  for (const [index, map] of modbus.maps.entries()) {
    claim(`map ${map.name}`, ["modbus", "maps", index, "name"], "rename one");
    registersOf(map, ["modbus", "maps", index], add);
  }
  for (const kind of ["serial", "tcp"] as const)
    for (const [index, line] of modbus[kind].entries()) {
      const port = "host" in line ? `${line.host}:${line.port}` : line.port;
      claim(`port ${port}`, ["modbus", kind, index, "port"], "list all of its devices in one entry");
      for (const [at, { device, unitId, map }] of line.devices.entries()) {
        const path = ["modbus", kind, index, "devices", at];
        claim(`device ${device}`, [...path, "device"], "rename one");
        if (kind === "serial" && (unitId < 1 || unitId > RTU_UNIT_ID_MAX))
          add([...path, "unitId"], `${dotted(path)}.unitId must be 1 to ${RTU_UNIT_ID_MAX} on a serial line`);
        claim(`unit ${unitId} at ${port}`, [...path, "unitId"], "put all of its registers into one map");
        if (!isMapFile(map) && !used.has(`map ${map}`))
          add([...path, "map"], `${dotted(path)}.map: "${map}" is neither in modbus.maps nor a .yaml file`);
      }
    }
}
