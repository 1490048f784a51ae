# SPDX-License-Identifier: BSD-3-Clause
find_package(Boost 1.81 REQUIRED)  # Asio and Beast, headers only
find_package(nlohmann_json 3.11 REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(spdlog REQUIRED)

bulwark_library(parts
  DEPENDS bulwark::durable
  PRIVATE_DEPENDS
    bulwark::cluster bulwark::command_line OpenSSL::SSL OpenSSL::Crypto spdlog::spdlog
    $<BUILD_INTERFACE:Boost::headers> $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>
  HEADERS
    include/bulwark/parts/durable_jobs.hpp
    include/bulwark/parts/front_options.hpp
    include/bulwark/parts/http_front.hpp
    include/bulwark/parts/http_routes.hpp
    include/bulwark/parts/line_front.hpp
    include/bulwark/parts/service.hpp
  SOURCES
    fronts/client_stream.cpp
    fronts/front_server.cpp
    fronts/given_answers.cpp
    fronts/http_front.cpp
    fronts/http_header.cpp
    fronts/http_offers.cpp
    fronts/http_routes.cpp
    fronts/json_text.cpp
    fronts/line_front.cpp
    fronts/unknown_fields.cpp
    jobs/job_desk.cpp
    jobs/reminder_admin.cpp
  PCH <caf/all.hpp>)
target_include_directories(bulwark_parts PRIVATE ../cluster)
