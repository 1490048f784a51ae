# SPDX-License-Identifier: BSD-3-Clause
# Install rules: libraries with their headers, a CMake package, a pkg-config file, and the program. The tree may be moved after
# installation; tests/consumer proves all of it.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

# Dependencies first: the linker wants them in the opposite order.
set(libraries "")
set(link_line "")
foreach(name IN ITEMS actors_core supervision_core consensus_core placement consensus_store certificates actors supervision consensus durable testkit)
  if(TARGET bulwark_${name})
    list(APPEND libraries bulwark_${name})
    get_target_property(type bulwark_${name} TYPE)
    if(NOT type STREQUAL "INTERFACE_LIBRARY")
      string(PREPEND link_line "-lbulwark_${name} ")
    endif()
  endif()
endforeach()
# What bulwark::program consists of; by the CMake package only.
foreach(name IN ITEMS kv_core kv os net cluster platform client parts backups assembly node command_line program program_without_store)
  if(TARGET bulwark_${name})
    list(APPEND libraries bulwark_${name})
  endif()
endforeach()
if(TARGET bulwark_program)
  list(APPEND libraries bulwark_rocks_engine)
endif()
# apps/up and others build what they need only. The test kit is left out while it is not built; without the rest nothing is installed.
list(REMOVE_ITEM libraries bulwark_testkit)

# install_when_built(<component> <target>...): ends the installation before it began if one of the targets is not built.
function(install_when_built component)
  set(files "")
  foreach(target IN LISTS ARGN)
    get_target_property(type ${target} TYPE)
    if(NOT type STREQUAL "INTERFACE_LIBRARY")
      string(APPEND files " \"$<TARGET_FILE:${target}>\"")
    endif()
  endforeach()
  install(CODE "
    foreach(file IN ITEMS${files})
      if(NOT EXISTS \"\${file}\")
        message(FATAL_ERROR \"Nothing was installed, as \${file} is not built. Build it first:\n  cmake --build '${PROJECT_BINARY_DIR}' --target bulwark_installable\")
      endif()
    endforeach()" COMPONENT ${component})
endfunction()

# This target builds what is installed, and nothing else.
add_custom_target(bulwark_installable)
foreach(target IN LISTS libraries ITEMS bulwark bulwark_testkit bulwark_test_cluster)
  if(TARGET ${target})
    add_dependencies(bulwark_installable ${target})
  endif()
endforeach()

install_when_built(development ${libraries})
if(TARGET bulwark)
  install_when_built(programs bulwark)
endif()

install(TARGETS ${libraries} EXPORT bulwark-targets
  ARCHIVE COMPONENT development
  FILE_SET HEADERS COMPONENT development)

set(package_dir "${CMAKE_INSTALL_LIBDIR}/cmake/bulwark")
install(EXPORT bulwark-targets NAMESPACE bulwark:: DESTINATION "${package_dir}" COMPONENT development)

foreach(name IN ITEMS testkit test_cluster)
  set(${name}_archive "${CMAKE_INSTALL_LIBDIR}/libbulwark_${name}.a")
  if(TARGET bulwark_${name})
    install(TARGETS bulwark_${name} EXPORT bulwark-${name}-targets
      ARCHIVE COMPONENT development OPTIONAL
      FILE_SET HEADERS COMPONENT development)
    install(EXPORT bulwark-${name}-targets NAMESPACE bulwark:: DESTINATION "${package_dir}" COMPONENT development)
  endif()
endforeach()

install(CODE "
  include(\"${PROJECT_SOURCE_DIR}/cmake/internal_headers.cmake\")
  mark_internal_headers(\${CMAKE_INSTALL_MANIFEST_FILES})" COMPONENT development)

set(component_names ${libraries})
list(TRANSFORM component_names REPLACE "^bulwark_" "")
set(main_names actors supervision consensus program)  # those that the manual names come first
list(REMOVE_ITEM component_names ${main_names})
if(NOT TARGET bulwark_program)
  list(REMOVE_ITEM main_names program)
endif()
list(PREPEND component_names ${main_names})
list(JOIN component_names " " component_names)
configure_package_config_file(cmake/bulwarkConfig.cmake.in "${PROJECT_BINARY_DIR}/bulwarkConfig.cmake"
  INSTALL_DESTINATION "${package_dir}" PATH_VARS testkit_archive test_cluster_archive NO_SET_AND_CHECK_MACRO NO_CHECK_REQUIRED_COMPONENTS_MACRO)
write_basic_package_version_file("${PROJECT_BINARY_DIR}/bulwarkConfigVersion.cmake" COMPATIBILITY AnyNewerVersion)
install(FILES "${PROJECT_BINARY_DIR}/bulwarkConfig.cmake" "${PROJECT_BINARY_DIR}/bulwarkConfigVersion.cmake" cmake/FindCAF.cmake
  cmake/compiler_check.cmake DESTINATION "${package_dir}" COMPONENT development)

# The prefix as seen from the .pc file, so that the installed tree can be moved.
set(pkgconfig_dir "${CMAKE_INSTALL_LIBDIR}/pkgconfig")
cmake_path(RELATIVE_PATH CMAKE_INSTALL_PREFIX BASE_DIRECTORY "${CMAKE_INSTALL_PREFIX}/${pkgconfig_dir}"
  OUTPUT_VARIABLE pc_to_prefix)
# CAF has no such file. Where it is none of the system's, this one says where it lay.
set(caf_cflags "")
set(caf_libs "")
if(BULWARK_CAF_FOUND STREQUAL "1")
  find_package(CAF REQUIRED COMPONENTS core io)
  get_target_property(caf_includes CAF::core INTERFACE_INCLUDE_DIRECTORIES)
  get_target_property(caf_library CAF::core LOCATION)
  cmake_path(GET caf_library PARENT_PATH caf_folder)
  list(GET caf_includes 0 caf_includes)
  if(NOT caf_includes IN_LIST CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES)
    set(caf_cflags " -isystem ${caf_includes}")
    set(caf_libs "-L${caf_folder} -Wl,-rpath,${caf_folder} ")
  endif()
endif()
configure_file(cmake/bulwark.pc.in "${PROJECT_BINARY_DIR}/bulwark.pc" @ONLY)
set(testkit_file "")
if(TARGET bulwark_testkit)
  set(testkit_file "$<TARGET_FILE:bulwark_testkit>")
  string(REPLACE "-lbulwark_testkit " "" link_line "${link_line}")
  configure_file(cmake/bulwark.pc.in "${PROJECT_BINARY_DIR}/without_testkit/bulwark.pc" @ONLY)
endif()
install(CODE "
  set(file \"${PROJECT_BINARY_DIR}/bulwark.pc\")
  if(NOT \"${testkit_file}\" STREQUAL \"\" AND NOT EXISTS \"${testkit_file}\")
    message(STATUS \"Without the test kit, as that is not built (cmake --build '${PROJECT_BINARY_DIR}' --target bulwark_testkit)\")
    set(file \"${PROJECT_BINARY_DIR}/without_testkit/bulwark.pc\")
  endif()
  file(TOUCH \"\${file}\")  # a file of the same age counts as installed
  file(INSTALL \"\${file}\" DESTINATION \"\${CMAKE_INSTALL_PREFIX}/${pkgconfig_dir}\")" COMPONENT development)

install(FILES LICENSE README.md CHANGELOG.md DESTINATION "${CMAKE_INSTALL_DOCDIR}" COMPONENT development)
install(FILES "${PROJECT_BINARY_DIR}/copyright.libbacktrace" DESTINATION "${CMAKE_INSTALL_DOCDIR}" COMPONENT development OPTIONAL)
if(TARGET bulwark)
  set_target_properties(bulwark PROPERTIES INSTALL_RPATH_USE_LINK_PATH ON)  # for a CAF outside of the system's folders
  install(TARGETS bulwark RUNTIME COMPONENT programs)
endif()
