// Takes the files of the pages and of the first package into the command as they are: a literal of the same bytes takes Swift 16 seconds to compile.
#include "CPages.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char view_view_html[] = {
#embed "../../../web/view/view.html"
};
static const unsigned char view_view_css[] = {
#embed "../../../web/view/view.css"
};
static const unsigned char view_view_js[] = {
#embed "../../../web/view/view.js"
};
static const unsigned char diagram_diagram_css[] = {
#embed "../../../web/diagram/diagram.css"
};
static const unsigned char diagram_arrows_js[] = {
#embed "../../../web/diagram/arrows.js"
};
static const unsigned char diagram_axis_js[] = {
#embed "../../../web/diagram/axis.js"
};
static const unsigned char diagram_column_js[] = {
#embed "../../../web/diagram/column.js"
};
static const unsigned char diagram_details_js[] = {
#embed "../../../web/diagram/details.js"
};
static const unsigned char diagram_diagram_js[] = {
#embed "../../../web/diagram/diagram.js"
};
static const unsigned char diagram_filters_js[] = {
#embed "../../../web/diagram/filters.js"
};
static const unsigned char diagram_finder_js[] = {
#embed "../../../web/diagram/finder.js"
};
static const unsigned char diagram_keys_js[] = {
#embed "../../../web/diagram/keys.js"
};
static const unsigned char diagram_layout_js[] = {
#embed "../../../web/diagram/layout.js"
};
static const unsigned char diagram_overview_js[] = {
#embed "../../../web/diagram/overview.js"
};
static const unsigned char diagram_painter_js[] = {
#embed "../../../web/diagram/painter.js"
};
static const unsigned char diagram_pointer_js[] = {
#embed "../../../web/diagram/pointer.js"
};
static const unsigned char diagram_story_js[] = {
#embed "../../../web/diagram/story.js"
};
static const unsigned char diagram_theme_js[] = {
#embed "../../../web/diagram/theme.js"
};
static const unsigned char diagram_words_js[] = {
#embed "../../../web/diagram/words.js"
};

// The playground of a program with protocols of its own, which simulates in command.js.
static const unsigned char playground_command_js[] = {
#embed "../../../web/playground/command.js"
};
static const unsigned char playground_deeds_js[] = {
#embed "../../../web/playground/deeds.js"
};
static const unsigned char playground_editor_js[] = {
#embed "../../../web/playground/editor.js"
};
static const unsigned char playground_files_js[] = {
#embed "../../../web/playground/files.js"
};
static const unsigned char playground_gallery_js[] = {
#embed "../../../web/playground/gallery.js"
};
static const unsigned char playground_index_html[] = {
#embed "../../../web/playground/index.html"
};
static const unsigned char playground_keys_js[] = {
#embed "../../../web/playground/keys.js"
};
static const unsigned char playground_knife_js[] = {
#embed "../../../web/playground/knife.js"
};
static const unsigned char playground_links_js[] = {
#embed "../../../web/playground/links.js"
};
static const unsigned char playground_main_js[] = {
#embed "../../../web/playground/main.js"
};
static const unsigned char playground_marks_js[] = {
#embed "../../../web/playground/marks.js"
};
static const unsigned char playground_menu_js[] = {
#embed "../../../web/playground/menu.js"
};
static const unsigned char playground_playground_css[] = {
#embed "../../../web/playground/playground.css"
};
static const unsigned char playground_records_js[] = {
#embed "../../../web/playground/records.js"
};
static const unsigned char playground_ring_js[] = {
#embed "../../../web/playground/ring.js"
};
static const unsigned char playground_share_js[] = {
#embed "../../../web/playground/share.js"
};
static const unsigned char playground_transport_js[] = {
#embed "../../../web/playground/transport.js"
};
static const unsigned char playground_verdict_js[] = {
#embed "../../../web/playground/verdict.js"
};
static const unsigned char playground_worker_js[] = {
#embed "../../../web/playground/worker.js"
};

// The package that `mesh new` writes.
static const unsigned char starter_package[] = {
#embed "../../Harness/Swift/Starter/Package.swift"
};
static const unsigned char starter_readme[] = {
#embed "../../Harness/Swift/Starter/README.md"
};
static const unsigned char starter_gitignore[] = {
#embed "../../Harness/Swift/Starter/.gitignore"
};
static const unsigned char starter_workflow[] = {
#embed "../../Harness/Swift/Starter/.github/workflows/test.yml"
};
static const unsigned char starter_machine[] = {
#embed "../../Harness/Swift/Starter/Sources/starter/Starter.swift"
};
static const unsigned char starter_subject[] = {
#embed "../../Harness/Swift/Starter/Sources/starter/Starter+Subject.swift"
};
static const unsigned char starter_tests[] = {
#embed "../../Harness/Swift/Starter/Tests/starterTests/ScenarioTests.swift"
};
static const unsigned char starter_calm[] = {
#embed "../../Harness/Swift/Starter/scenarios/calm.mesh"
};
static const unsigned char starter_crashes[] = {
#embed "../../Harness/Swift/Starter/scenarios/crashes.mesh"
};

// The folder that `mesh new --process` writes.
static const unsigned char process_scenario[] = {
#embed "../../Harness/Programs/ProcessStarter/starter.mesh"
};
static const unsigned char process_start[] = {
#embed "../../Harness/Programs/ProcessStarter/start"
};
static const unsigned char process_adapter[] = {
#embed "../../Harness/Programs/ProcessStarter/adapter.py"
};
static const unsigned char process_server[] = {
#embed "../../Harness/Programs/ProcessStarter/server.py"
};

// The workflow that both get, and the steps with which it builds a package instead of mesh.
static const unsigned char workflow_fuzz[] = {
#embed "../../Harness/Campaigns/Workflow/fuzz.yml"
};
static const unsigned char workflow_build_package[] = {
#embed "../../Harness/Campaigns/Workflow/build-package.yml"
};

#define FILE_OF(name, bytes) { name, bytes, sizeof bytes }

static const page_file files[] = {
    FILE_OF("view/view.html", view_view_html),
    FILE_OF("view/view.css", view_view_css),
    FILE_OF("view/view.js", view_view_js),
    FILE_OF("diagram/diagram.css", diagram_diagram_css),
    FILE_OF("diagram/arrows.js", diagram_arrows_js),
    FILE_OF("diagram/axis.js", diagram_axis_js),
    FILE_OF("diagram/column.js", diagram_column_js),
    FILE_OF("diagram/details.js", diagram_details_js),
    FILE_OF("diagram/diagram.js", diagram_diagram_js),
    FILE_OF("diagram/filters.js", diagram_filters_js),
    FILE_OF("diagram/finder.js", diagram_finder_js),
    FILE_OF("diagram/keys.js", diagram_keys_js),
    FILE_OF("diagram/layout.js", diagram_layout_js),
    FILE_OF("diagram/overview.js", diagram_overview_js),
    FILE_OF("diagram/painter.js", diagram_painter_js),
    FILE_OF("diagram/pointer.js", diagram_pointer_js),
    FILE_OF("diagram/story.js", diagram_story_js),
    FILE_OF("diagram/theme.js", diagram_theme_js),
    FILE_OF("diagram/words.js", diagram_words_js),
    FILE_OF("playground/command.js", playground_command_js),
    FILE_OF("playground/deeds.js", playground_deeds_js),
    FILE_OF("playground/editor.js", playground_editor_js),
    FILE_OF("playground/files.js", playground_files_js),
    FILE_OF("playground/gallery.js", playground_gallery_js),
    FILE_OF("playground/index.html", playground_index_html),
    FILE_OF("playground/keys.js", playground_keys_js),
    FILE_OF("playground/knife.js", playground_knife_js),
    FILE_OF("playground/links.js", playground_links_js),
    FILE_OF("playground/main.js", playground_main_js),
    FILE_OF("playground/marks.js", playground_marks_js),
    FILE_OF("playground/menu.js", playground_menu_js),
    FILE_OF("playground/playground.css", playground_playground_css),
    FILE_OF("playground/records.js", playground_records_js),
    FILE_OF("playground/ring.js", playground_ring_js),
    FILE_OF("playground/share.js", playground_share_js),
    FILE_OF("playground/transport.js", playground_transport_js),
    FILE_OF("playground/verdict.js", playground_verdict_js),
    FILE_OF("playground/worker.js", playground_worker_js),
    FILE_OF("starter/Package.swift", starter_package),
    FILE_OF("starter/README.md", starter_readme),
    FILE_OF("starter/.gitignore", starter_gitignore),
    FILE_OF("starter/.github/workflows/test.yml", starter_workflow),
    FILE_OF("starter/Sources/starter/Starter.swift", starter_machine),
    FILE_OF("starter/Sources/starter/Starter+Subject.swift", starter_subject),
    FILE_OF("starter/Tests/starterTests/ScenarioTests.swift", starter_tests),
    FILE_OF("starter/scenarios/calm.mesh", starter_calm),
    FILE_OF("starter/scenarios/crashes.mesh", starter_crashes),
    FILE_OF("process/starter.mesh", process_scenario),
    FILE_OF("process/start", process_start),
    FILE_OF("process/adapter.py", process_adapter),
    FILE_OF("process/server.py", process_server),
    FILE_OF("workflow/fuzz.yml", workflow_fuzz),
    FILE_OF("workflow/build-package.yml", workflow_build_package),
};

page_file page_file_at(size_t place) {
    page_file none = { NULL, NULL, 0 };
    return place < sizeof files / sizeof files[0] ? files[place] : none;
}

// scripts/package reads the next release from here, and compiles this file with the exact version and commit.
#ifndef MESH_VERSION
#define MESH_VERSION "0.1.0+source"
#endif

const char *mesh_version(void) { return MESH_VERSION; }
