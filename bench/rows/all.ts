import { CONSOLE } from "./console.js";
import { COORDINATORS } from "./coordinators.js";
import { FAILURES } from "./failures.js";
import { FEATURES } from "./features.js";
import { KEYED } from "./keyed.js";
import { RECORDS } from "./records.js";
import type { Rows } from "./row.js";
import { SCALE } from "./scale.js";
import { STARTS } from "./starts.js";

export const ROWS: Rows = {
  ...STARTS,
  ...FAILURES,
  ...RECORDS,
  ...KEYED,
  ...SCALE,
  ...COORDINATORS,
  ...FEATURES,
  ...CONSOLE,
};
