import { createBrowserHistory } from "@tanstack/react-router";
import { Pages, renderApp } from "./app";
import { CLUSTER_PATH } from "./ui/chosen-cluster";
import { takePageKey } from "./ui/page-keys";

takePageKey();
renderApp(<Pages history={createBrowserHistory()} basepath={`${CLUSTER_PATH}/`} />);
