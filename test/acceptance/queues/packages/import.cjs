// A name is resolved from the file that imports it, so this one lies beside the packages.
module.exports = (name) => import(name)
