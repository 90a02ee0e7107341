/**
 * The modes with which files and directories for data, logs and secrets are created. Each call names its mode, because the umask belongs to the
 * process, which may be another program that embeds a node. What exists already keeps its mode: the operator may have chosen it.
 */
export const PRIVATE_FILE_MODE = 0o600
export const PRIVATE_DIRECTORY_MODE = 0o700
