import { lazyRouteComponent } from "@tanstack/react-router";
import type { LearningPath } from "../ways";

/** The lesson on group protocols. It is listed with the chapters but has its own page. */
export const PROTOCOLS_WAY: LearningPath = {
  id: "protocols",
  name: "One death, two protocols",
  minutes: 3,
  what: "group.protocol",
  opens: lazyRouteComponent(() => import("./protocols"), "Page"),
};
