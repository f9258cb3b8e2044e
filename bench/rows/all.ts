import { AGED } from "./aged.js";
import { COMMITS } from "./commits.js";
import { CONSOLE } from "./console.js";
import { COORDINATORS } from "./coordinators.js";
import { CROWDS } from "./crowds.js";
import { FAILURES } from "./failures.js";
import { FEATURES } from "./features.js";
import { RECORDS } from "./records.js";
import type { Rows } from "./row.js";
import { SCALE } from "./scale.js";
import { SPRING } from "./spring.js";
import { STARTS } from "./starts.js";
import { WARM } from "./warm.js";

export const ROWS: Rows = {
  ...STARTS,
  ...FAILURES,
  ...RECORDS,
  ...COMMITS,
  ...SCALE,
  ...COORDINATORS,
  ...FEATURES,
  ...CONSOLE,
  ...CROWDS,
  ...AGED,
  ...SPRING,
  // These come last, because their clusters keep running.
  ...WARM,
};
