import { AGED } from "./aged.ts";
import { COMMITS } from "./commits.ts";
import { CONSOLE } from "./console.ts";
import { COORDINATORS } from "./coordinators.ts";
import { CROWDS } from "./crowds.ts";
import { FAILURES } from "./failures.ts";
import { FEATURES } from "./features.ts";
import { RECORDS } from "./records.ts";
import type { Rows } from "./row.ts";
import { SCALE } from "./scale.ts";
import { SPRING } from "./spring.ts";
import { STARTS } from "./starts.ts";
import { WAITS } from "./waits.ts";
import { WARM } from "./warm.ts";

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
  ...WAITS,
  // These come last, because their clusters keep running.
  ...WARM,
};
