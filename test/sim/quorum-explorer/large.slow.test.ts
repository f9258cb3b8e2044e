import { LARGE, testSearches } from "./searches.js";

testSearches(LARGE);
