//! Opens and saves files on the command line.
