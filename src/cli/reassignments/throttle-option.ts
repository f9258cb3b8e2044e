import { Option } from "commander";
import { parseRate, RATE_RULE } from "../../admin/reassignments/rate.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";

/** Value of --throttle: bytes per second, or "off". */
export type Throttle = number | "off";

export function throttleOption(): Option {
  return new Option(
    "--throttle <rate>",
    "limit what each broker copies per second, such as 20MB; off removes the limit",
  ).argParser((text): Throttle => {
    const rate = text === "off" ? text : parseRate(text);
    if (rate === null) throw new Failure(`Invalid --throttle: "${text}".`, `Use off, or ${RATE_RULE}.`, ExitCode.usage);
    return rate;
  });
}
