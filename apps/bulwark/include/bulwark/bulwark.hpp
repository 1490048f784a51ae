// SPDX-License-Identifier: BSD-3-Clause
#pragma once

/// \file
/// This header includes everything that an application needs. Precompile it, as the application template
/// does.

#include "bulwark/actors/byte_string.hpp"
#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/actors/deferred.hpp"
#include "bulwark/actors/random_source.hpp"
#include "bulwark/actors/refuse.hpp"
#include "bulwark/actors/tracing.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "bulwark/consensus/topic.hpp"
#include "bulwark/parts.hpp"
#include "bulwark/parts/durable_workflows.hpp"
#include "bulwark/parts/external_program.hpp"
#include "bulwark/parts/http_client.hpp"
#include "bulwark/parts/jwt.hpp"
#include "bulwark/parts/parts_from_options.hpp"
#include "bulwark/parts/passwords.hpp"
#include "bulwark/parts/rest.hpp"
#include "bulwark/parts/rest_data.hpp"
#include "bulwark/parts/schedules.hpp"
#include "bulwark/parts/transactions.hpp"
