// The files of the dashboard's page.
#pragma once

/// The text of a file in the directory `page`; NULL if there is none of that name.
const char *_Nullable dashboard_file(const char *_Nonnull name);
