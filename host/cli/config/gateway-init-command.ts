/** `tardi gateway init`. */
import { type GatewayInitOptions, initGateway } from "../../server/setup/gateway-init.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { print, printJson } from "../../terminal/output.ts";

export async function gatewayInitCommand(
  options: GatewayInitOptions & { readonly json?: boolean },
): Promise<void> {
  const made = await initGateway(options);
  if (options.json) return printJson(made);
  const { config: path, authority, names, admin, password } = made;
  if (made.isExtended) {
    print(`Added TLS to ${path}, and kept its other settings. Everybody now needs a log-in.`);
    print(
      "From its next start, the gateway listens on all addresses, at the ports 8883 (MQTT) and 8443 (HTTP).",
    );
    print("Third-party devices that have no TLS can use only the ports under mqtt.listeners.");
  } else if (options.plainPort === undefined) {
    print(`Wrote ${path}. The gateway will accept only TLS, and only with a log-in.`);
    print("For third-party devices that have no TLS, remove the # before listeners in that file.");
  } else {
    print(`Wrote ${path}. Everybody needs a log-in, and people and boards must use TLS.`);
    print(
      `Port ${options.plainPort} has no TLS, and accepts only third-party devices that were added with --topic.`,
    );
  }
  if (made.timeZone !== undefined)
    print(`Its timeZone is ${made.timeZone}. Change that line if the site is in another time zone.`);
  print(`Its certificate is valid for ${names.join(", ")}, and renews itself.`);
  print(`Boards, browsers and commands must trust ${authority}`);
  print(`User ${admin} has the role admin.`);
  print(`Password (shown only once): ${password}`);
  const { config } = options;
  const add = nextStep`tardi device add ID ${{ config }}`;
  const run = nextStep`tardi gateway run ${{ config }}`;
  print(`Give each device a password with \`${add}\`. Run \`${run}\`, and open https://localhost:8443`);
}
