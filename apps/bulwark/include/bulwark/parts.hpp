// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// This header includes everything that an application built from parts needs; see docs/tutorial.md.

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/handlers.hpp"
#include "bulwark/consensus/ask_once.hpp"
#include "bulwark/consensus/job_queue.hpp"
#include "bulwark/consensus/keyed_service.hpp"
#include "bulwark/node/application_log.hpp"
#include "bulwark/node/application_metrics.hpp"
#include "bulwark/parts/call_policies.hpp"
#include "bulwark/parts/durable_jobs.hpp"
#include "bulwark/parts/http_front.hpp"
#include "bulwark/parts/isolated_service.hpp"
#include "bulwark/parts/line_front.hpp"
#include "bulwark/parts/service.hpp"
#include "bulwark/program.hpp"
#include "bulwark/supervision/ask_key.hpp"
