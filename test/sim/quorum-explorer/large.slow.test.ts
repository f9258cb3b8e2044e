import { LARGE, testSearches } from "./searches.ts";

testSearches(LARGE);
