package dev.tidemark.server.net;

import dev.tidemark.server.fs.ChannelSlice;
import dev.tidemark.server.fs.DescriptorPool;
import dev.tidemark.server.fs.WindowsFiles;
import io.netty.channel.DefaultFileRegion;
import io.netty.channel.FileRegion;
import java.io.IOException;
import java.nio.channels.FileChannel;

/**
 * A file slice queued for sendfile. Netty's {@link DefaultFileRegion} closes the file when it is
 * done, whereas this class only releases the slice. It still extends that class, because the native
 * transport uses sendfile only for a {@code DefaultFileRegion}.
 */
final class SliceRegion extends DefaultFileRegion {
  private final ChannelSlice slice;

  /**
   * Returns a region for the slice. Sendfile needs the descriptor for as long as the region is
   * queued, so only a limited number of slices get this class; the rest get an {@link
   * UnpinnedSliceRegion}.
   */
  static FileRegion of(ChannelSlice slice) {
    DescriptorPool descriptors = slice.file().files().descriptors();
    if (!WindowsFiles.isOnWindows(slice.file().path()) && descriptors.tryStartTransfer()) {
      try {
        return new SliceRegion(slice, slice.file().pin());
      } catch (IOException e) {
        // The unpinned region tries the file again, and a failure then closes the connection.
        descriptors.endTransfer();
      }
    }
    return new UnpinnedSliceRegion(slice);
  }

  private SliceRegion(ChannelSlice slice, FileChannel pinned) {
    super(pinned, slice.position(), slice.length());
    this.slice = slice;
  }

  @Override
  protected void deallocate() {
    slice.file().unpin();
    slice.file().files().descriptors().endTransfer();
    slice.release();
  }
}
